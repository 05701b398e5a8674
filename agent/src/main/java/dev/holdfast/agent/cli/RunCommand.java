package dev.holdfast.agent.cli;

import dev.holdfast.agent.runtime.StartupException;
import dev.holdfast.config.report.ConfigException;
import java.nio.file.Path;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Implements {@code holdfast run}, which runs the agent in the foreground until a signal stops it. */
record RunCommand(Cli.Runner runner, Output output) implements Subcommand {
    private static final Path DEFAULT_STATE_DIR = Path.of("/var/lib/holdfast");

    @Override
    public CommandSpec spec() {
        return CommonOptions.command("run", "Runs the agent until TERM or INT; HUP reloads the configuration.")
                .addArgGroup(ConfigFileOptions.options())
                .addOption(ConfigFileOptions.configIdOption())
                .addOption(CommonOptions.runDirOption())
                .addOption(CommonOptions.pathOption(
                        "--state-dir", "DIR", "for state that must survive a restart (" + DEFAULT_STATE_DIR + ")"));
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ConfigException {
        try {
            runner.run(
                    ConfigFileOptions.configSupplier(parsed),
                    CommonOptions.runDir(parsed),
                    parsed.matchedOptionValue("--state-dir", DEFAULT_STATE_DIR));
            return ExitCode.DONE;
        } catch (StartupException e) {
            return output.reportFailure(String.valueOf(e.getMessage()));
        }
    }
}
