package dev.holdfast.agent;

import dev.holdfast.agent.cli.Cli;
import dev.holdfast.agent.cli.ExitCode;
import dev.holdfast.agent.runtime.ConfigSupplier;
import dev.holdfast.agent.runtime.StartupException;
import dev.holdfast.agent.runtime.log.LogSetup;
import dev.holdfast.config.report.ConfigException;
import java.io.OutputStreamWriter;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** The entry point of the {@code holdfast} executable, for both the daemon and the client commands. */
public final class Main {
    private Main() {}

    /** Runs the command and exits. */
    public static void main(String[] args) {
        // Lets an HTTP check set the Host header. The JDK reads this property only once, before its first request.
        System.setProperty("sun.net.http.allowRestrictedHeaders", "true");
        PrintWriter out = new PrintWriter(new OutputStreamWriter(System.out, StandardCharsets.UTF_8));
        PrintWriter err = new PrintWriter(new OutputStreamWriter(System.err, StandardCharsets.UTF_8));
        ExitCode code = run(out, err, args);
        // Exit explicitly, so that a hung non-daemon thread cannot keep the JVM alive.
        System.exit(code.number());
    }

    /** Runs the command and returns its exit code without exiting. */
    static ExitCode run(PrintWriter out, PrintWriter err, String... args) {
        return Cli.ofThisProcess(Main::runAgent, out, err).run(args);
    }

    private static void runAgent(ConfigSupplier source, Path runDir, Path stateDir)
            throws ConfigException, StartupException {
        try {
            AgentSignalLoop.run(source, runDir, stateDir);
        } finally {
            // Flush the log now, so that the caller's error message is the last line of output.
            LogSetup.flush();
        }
    }
}
