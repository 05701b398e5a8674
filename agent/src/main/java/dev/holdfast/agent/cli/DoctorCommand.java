package dev.holdfast.agent.cli;

import dev.holdfast.agent.config.ConfigLoader;
import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.doctor.Doctor;
import dev.holdfast.agent.status.ClusterReport;
import dev.holdfast.agent.text.Layout;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code holdfast doctor}. */
record DoctorCommand(Output output) implements Subcommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Override
    public CommandSpec spec() {
        return CommonOptions.command("doctor", "Checks this host for problems, and prints the command that fixes each.")
                .addArgGroup(ConfigFileOptions.options())
                .addOption(ConfigFileOptions.configId())
                .addOption(CommonOptions.json())
                .addOption(CommonOptions.flag("--verbose", "also lists what could not be checked"))
                .addOption(CommonOptions.runDir());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ConfigException, InterruptedException {
        Optional<ClusterReport> agents = agents(parsed);
        Doctor.Result result = examine(parsed, agents);
        if (parsed.hasMatchedOption("--json")) {
            output.json(result);
        } else {
            output.text(text(result, agents.isPresent(), parsed.hasMatchedOption("--verbose")));
        }
        return result.findings().isEmpty() ? ExitCode.DONE : ExitCode.FAILED;
    }

    private Doctor.Result examine(ParseResult parsed, Optional<ClusterReport> agents)
            throws ConfigException, InterruptedException {
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT.multipliedBy(3));
        if (ConfigFileOptions.isNamed(parsed)) {
            return Doctor.of(
                    ConfigFileOptions.loadForCheck(parsed),
                    ConfigFileOptions.file(parsed),
                    ConfigFileOptions.isHocon(parsed),
                    agents,
                    agent,
                    this::progress);
        }
        // Check the file that the running agent uses.
        Path file = agents.map(all -> all.file())
                .filter(running -> !running.isEmpty())
                .map(Path::of)
                .orElse(ConfigFileOptions.DEFAULT);
        if (agents.isPresent() && !Files.isReadable(file) && !isGone(file)) {
            return Doctor.ofAgentsAlone(agents.get());
        }
        if (!Files.exists(file)) {
            return Doctor.ofMissingConfig(file);
        }
        Doctor.Result result = Doctor.of(
                ConfigLoader.loadForCheck(file), file, !ConfigLoader.isKeepalived(file), agents, agent, this::progress);
        if (agents.isPresent()) {
            return result;
        }
        Finding stopped = new Finding(
                Code.AGENT_NOT_RUNNING,
                file.toString(),
                "the agent is not running, so this host can't hold an address",
                ControlClient.START_COMMAND);
        return new Doctor.Result(
                result.checks() + 1,
                Stream.concat(Stream.of(stopped), result.findings().stream()).toList(),
                result.unseen(),
                result.unmeasured(),
                result.openPorts());
    }

    /** Shows progress, because the checks take some seconds. */
    private void progress(String what) {
        if (output.terminal().isPresent()) {
            output.err().println("checking " + what + " ...");
        }
    }

    private static Optional<ClusterReport> agents(ParseResult parsed) {
        try {
            return Optional.of(
                    new ControlClient(CommonOptions.runDir(parsed), TIMEOUT).ask("status-all", ClusterReport.class));
        } catch (ControlException e) {
            return Optional.empty();
        }
    }

    private static String text(Doctor.Result result, boolean running, boolean verbose) {
        StringBuilder text = new StringBuilder();
        text.append(Layout.findings(result.findings()));
        if (!result.findings().isEmpty()) {
            text.append("Most of these commands need a root shell: sudo -i\n");
        } else {
            text.append("Nothing to complain about: ")
                    .append(result.checks())
                    .append(running ? " checks.\n" : " checks. But no agent is running here.\n");
        }
        result.unmeasured()
                .forEach(what -> text.append("not measured: ").append(what).append('\n'));
        if (!result.openPorts().isEmpty()) {
            String lines = String.join("\n", result.openPorts());
            text.append("If the hosts have a firewall, one of these lines opens it. Run it on each host")
                    .append(
                            lines.contains("NETWORK")
                                    ? ". Replace NETWORK with the hosts' subnet, such as 10.0.0.0/24:\n"
                                    : ":\n")
                    .append(lines.indent(4));
        }
        if (verbose) {
            result.unseen()
                    .forEach(what -> text.append("not checked: ").append(what).append('\n'));
        }
        return text.toString();
    }

    /** An agent in a container has other folders, so a file counts as gone only if its folder is here. */
    private static boolean isGone(Path file) {
        Path folder = file.getParent();
        return Files.notExists(file) && folder != null && Files.isDirectory(folder);
    }
}
