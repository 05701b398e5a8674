package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.RunDir;
import dev.holdfast.agent.cli.init.ConfigDraft;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.config.loader.ConfigFileReader;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.keepalived.ConfigLoader;
import dev.holdfast.peer.ClusterSecret;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast token}, which prints the cluster's shared secret and creates one if the host has
 * none. Only the token goes to standard output, so it can be piped into {@code holdfast join}.
 */
record TokenCommand(Output output) implements Subcommand {
    @Override
    public CommandSpec spec() {
        return CommandHelp.of("token", "Print the cluster token")
                .paragraph("Other hosts need the token for 'holdfast join'. Keep it secret, because it lets any host"
                        + " join the cluster. If this host has no token yet, the command generates one and reloads"
                        + " the agent.")
                .toSpec()
                .addOption(CommonOptions.pathOption(
                        "-c", "FILE", "Configuration (default: " + ConfigFileOptions.RUNNING_AGENTS_FILE + ")"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ConfigException, ControlException {
        Path file = parsed.hasMatchedOption("-c")
                ? parsed.matchedOptionValue("-c", DefaultPaths.CONFIG_FILE)
                : ReloadCommand.findRunningConfigFile(parsed).orElse(DefaultPaths.CONFIG_FILE);
        try {
            if (!ConfigDraft.hasSettings(file) || ConfigLoader.isKeepalived(file)) {
                return output.reportFailure(
                        file + " is not a Holdfast configuration. To create one, run: sudo holdfast init");
            }
            List<ClusterSecret> secrets =
                    ConfigLoader.load(file).config().peers().secrets();
            if (!secrets.isEmpty()) {
                output.out().println(secrets.getFirst().token());
                return ExitCode.DONE;
            }
            ClusterSecret secret = ClusterSecret.random();
            saveSecret(file, secret);
            output.err()
                    .println("Generated a new cluster token. On each of the"
                            + " other hosts, run: sudo holdfast join THIS_HOST");
            output.out().println(secret.token());
            if (!ReloadCommand.isAgentRunningWith(parsed, file)) {
                return ExitCode.DONE;
            }
            // The running agent needs the new token. The reload's messages must not mix with it on standard output.
            Output stderrOnly = new Output(output.err(), output.err(), output.terminal());
            return new ReloadCommand(stderrOnly).run(parsed);
        } catch (IOException e) {
            return output.reportFailure(
                    "cannot read or update " + file + " (" + RunDir.describeError(e) + "); try again with sudo");
        }
    }

    /** Writes the secret file and refers to it in the configuration, unless the result would be invalid. */
    private static void saveSecret(Path file, ClusterSecret secret) throws IOException, ConfigException {
        try (ConfigDraft draft = new ConfigDraft(file, ConfigFileReader.read(file))) {
            draft.setSecret(secret);
            draft.check();
            draft.commit();
        }
    }
}
