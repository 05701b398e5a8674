package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.ControlCommands;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.runtime.ControlException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast reload}, which makes the running agent re-read its configuration and prints the
 * result. The agent reads the file itself, because only its process has the systemd credentials and environment
 * variables that the file may refer to.
 *
 * <p>Other commands also use this class to find out which configuration file the running agent reads.
 */
record ReloadCommand(Output output) implements Subcommand {
    /** Expires before systemd's own 90 s timeout for a reload. */
    private static final Duration TIMEOUT = Duration.ofSeconds(80);

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("reload", "Reload the configuration file")
                .paragraph("Applies the file on this host without restarting the agent. If the file is invalid, the"
                        + " agent keeps its current configuration.")
                .toSpec()
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        ControlCommands.ReloadResponse result = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT)
                .send("reload", ControlCommands.ReloadResponse.class);
        result.warnings().forEach(warning -> output.err().println("warning: " + warning));
        result.faults().forEach(fault -> output.err().println("error: " + fault));
        if (!result.faults().isEmpty()) {
            output.err()
                    .println("The reload failed, so the agent keeps its previous"
                            + " configuration. Fix the errors before the agent restarts.");
            return ExitCode.CONFIGURATION;
        }
        output.out().println("Configuration reloaded.");
        return ExitCode.DONE;
    }

    /** Returns the configuration file of the running agent, or empty if no agent responds. */
    static Optional<Path> findRunningConfigFile(ParseResult parsed) {
        try {
            HostReport status = new ControlClient(CommonOptions.runDir(parsed)).send("status", HostReport.class);
            return Optional.of(Path.of(status.config().file()));
        } catch (ControlException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns whether an agent is running with this configuration file. The paths are compared by suffix, because
     * the agent may have been started with a relative path.
     */
    static boolean isAgentRunningWith(ParseResult parsed, Path file) {
        return findRunningConfigFile(parsed)
                .map(Path::normalize)
                .filter(file.toAbsolutePath().normalize()::endsWith)
                .isPresent();
    }
}
