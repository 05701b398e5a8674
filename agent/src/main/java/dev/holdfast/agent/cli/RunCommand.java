package dev.holdfast.agent.cli;

import dev.holdfast.agent.cluster.survey.ContainerSetup;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.agent.runtime.StartupException;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.docker.OwnContainer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Implements {@code holdfast run}, which runs the agent in the foreground until a signal stops it. */
record RunCommand(Cli.Runner runner, Output output) implements Subcommand {

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("run", "Run the agent in the foreground")
                .paragraph("The systemd unit and the container run this command for you. SIGTERM or SIGINT hands the"
                        + " VIPs over and stops the agent, and SIGHUP reloads the configuration.")
                .toSpec()
                .addArgGroup(ConfigFileOptions.options(DefaultPaths.CONFIG_FILE.toString()))
                .addOption(ConfigFileOptions.configIdOption())
                .addOption(CommonOptions.runDirOption())
                .addOption(CommonOptions.pathOption(
                        "--state-dir",
                        "DIR",
                        "Directory for persistent state (default: " + DefaultPaths.STATE_DIR + ")"));
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ConfigException, InterruptedException {
        Path stateDir = ConfigFileOptions.stateDir(parsed);
        if (OwnContainer.exists()) {
            boolean hasFile = !ConfigFileOptions.usesEnvironment(parsed);
            if (!checkContainer(parsed, hasFile, stateDir)) {
                output.err().println("Start the container on each host like this: " + HostCommands.dockerRun(hasFile));
                return ExitCode.USAGE;
            }
            EnvironmentSetup setup = new EnvironmentSetup(output, ConfigFileOptions.file(parsed), System.getenv());
            if (hasFile) {
                setup.warnAboutUnusedVariables();
            } else if (!setup.write()) {
                return ExitCode.CONFIGURATION;
            }
        }
        try {
            runner.run(ConfigFileOptions.configSupplier(parsed), CommonOptions.runDir(parsed), stateDir);
            return ExitCode.DONE;
        } catch (StartupException e) {
            return output.reportFailure(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Prints any problems with the options that the agent's container was started with, and returns whether the agent
     * may start.
     *
     * @param hasFile true if the agent is configured by a file, and false if by environment variables
     */
    private boolean checkContainer(ParseResult parsed, boolean hasFile, Path stateDir) throws ConfigException {
        // Load the configuration here only if it is a regular file. A pipe can be read only once, and the agent still
        // needs it.
        Optional<SwarmConfig> swarm = hasFile && Files.isRegularFile(ConfigFileOptions.file(parsed))
                ? Optional.of(ConfigFileOptions.loadForCheck(parsed).config().swarm())
                : Optional.empty();
        List<Finding> findings = new ArrayList<>(
                ContainerSetup.inspect(swarm.map(SwarmConfig::dockerHost).orElseGet(InitCommand::dockerHost))
                        .orElseThrow()
                        .checkForAgent(
                                HoconLoader.kernelHostName(),
                                swarm.map(SwarmConfig::enabled).orElse(true),
                                stateDir));
        ContainerSetup.checkRunDir(CommonOptions.runDir(parsed), Files::isWritable)
                .ifPresent(findings::add);
        return output.reportContainer(findings);
    }
}
