package dev.holdfast.agent.cli;

import dev.holdfast.agent.commands.ControlCommands;
import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.status.HostReport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code holdfast reload}. The agent reads the file, because only it has its credentials and environment. */
record ReloadCommand(Output output) implements Subcommand {
    /** Less than the 90 s that systemd gives a reload. */
    private static final Duration TIMEOUT = Duration.ofSeconds(80);

    @Override
    public CommandSpec spec() {
        return CommonOptions.command("reload", "Applies the changed configuration. An invalid file changes nothing.")
                .addOption(CommonOptions.runDir());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        ControlCommands.Reloaded result =
                new ControlClient(CommonOptions.runDir(parsed), TIMEOUT).ask("reload", ControlCommands.Reloaded.class);
        result.warnings().forEach(warning -> output.err().println("warning: " + warning));
        result.faults().forEach(fault -> output.err().println("error: " + fault));
        if (!result.faults().isEmpty()) {
            output.err().println("Not reloaded: the agent keeps its old configuration. Fix this before it restarts.");
            return ExitCode.CONFIGURATION;
        }
        output.out().println("Reloaded.");
        return ExitCode.DONE;
    }

    /** {@return the file of the agent that runs here; empty if none answers} */
    static Optional<Path> runningFile(ParseResult parsed) {
        try {
            return Optional.of(Path.of(new ControlClient(CommonOptions.runDir(parsed))
                    .ask("status", HostReport.class)
                    .config()
                    .file()));
        } catch (ControlException e) {
            return Optional.empty();
        }
    }

    /** {@return whether an agent runs here with this file} It may have been given a relative path. */
    static boolean isRunning(ParseResult parsed, Path file) {
        return runningFile(parsed)
                .map(Path::normalize)
                .filter(file.toAbsolutePath().normalize()::endsWith)
                .isPresent();
    }
}
