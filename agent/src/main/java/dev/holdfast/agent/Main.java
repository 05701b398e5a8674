package dev.holdfast.agent;

import dev.holdfast.agent.cli.Cli;
import dev.holdfast.agent.cli.ExitCode;
import dev.holdfast.agent.config.ConfigSupplier;
import dev.holdfast.agent.log.LogSetup;
import dev.holdfast.config.report.ConfigException;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** The program {@code holdfast}. */
public final class Main {
    private Main() {}

    /** Runs the command and exits. */
    public static void main(String[] args) {
        PrintWriter out = new PrintWriter(new OutputStreamWriter(System.out, StandardCharsets.UTF_8));
        PrintWriter err = new PrintWriter(new OutputStreamWriter(System.err, StandardCharsets.UTF_8));
        ExitCode code = run(out, err, args);
        // The agent is done, so the exit may end threads that still hang.
        System.exit(code.number());
    }

    /** The same without the exit. */
    static ExitCode run(PrintWriter out, PrintWriter err, String... args) {
        return Cli.ofThisProcess(Main::runAgent, out, err).run(args);
    }

    private static void runAgent(ConfigSupplier source, Path runDir, Path stateDir)
            throws ConfigException, Cli.RunFailure {
        try {
            AgentSignalLoop.run(source, runDir, stateDir);
        } finally {
            // Before the reason of a failure is printed, so that it comes last.
            LogSetup.flush();
        }
    }
}
