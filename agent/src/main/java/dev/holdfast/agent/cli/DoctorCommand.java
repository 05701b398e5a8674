package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.cli.doctor.Doctor;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.keepalived.ConfigLoader;
import dev.holdfast.swarm.core.cluster.Excerpt;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast doctor}, which runs the {@link Doctor}'s checks and prints each problem with its
 * fix. The command works with or without a running agent, and fails if it finds any problem.
 */
record DoctorCommand(Output output) implements Subcommand {
    private static final Duration STATUS_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(30);

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("doctor", "Diagnose this host and suggest fixes")
                .paragraph("Checks the configuration, the network and Docker, and prints a fix for each problem."
                        + " Most checks also work while the agent is stopped. Exits with status 1 if it finds an"
                        + " error or a warning.")
                .example("Diagnose this host", "sudo holdfast doctor")
                .example("Also print the commands that open the firewall", "sudo holdfast doctor --verbose")
                .toSpec()
                .addArgGroup(ConfigFileOptions.options(ConfigFileOptions.RUNNING_AGENTS_FILE))
                .addOption(ConfigFileOptions.configIdOption())
                .addOption(CommonOptions.jsonOption())
                .addOption(CommonOptions.flag(
                        "--verbose", "Also list the skipped checks and the commands that open the firewall"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ConfigException, InterruptedException {
        Optional<ClusterReport> cluster = fetchClusterStatus(parsed);
        Doctor.Result result = examine(parsed, cluster);
        if (parsed.hasMatchedOption("--json")) {
            output.printJson(result);
        } else {
            output.printAdaptedText(format(result, cluster, parsed.hasMatchedOption("--verbose")));
        }
        return result.findings().stream().anyMatch(Finding::isProblem) ? ExitCode.FAILED : ExitCode.DONE;
    }

    /**
     * Selects the configuration file, and runs the checks that are possible with it.
     *
     * @param cluster the status from the local agent; empty if no agent is running
     */
    private Doctor.Result examine(ParseResult parsed, Optional<ClusterReport> cluster)
            throws ConfigException, InterruptedException {
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed), PROBE_TIMEOUT);
        if (ConfigFileOptions.isFileSpecified(parsed)) {
            return Doctor.examine(
                    ConfigFileOptions.loadForCheck(parsed),
                    ConfigFileOptions.file(parsed),
                    ConfigFileOptions.isHocon(parsed),
                    cluster,
                    agent,
                    this::printProgress);
        }
        // Check the file that the running agent uses.
        Path file = cluster.flatMap(ClusterReport::configFile)
                .map(Path::of)
                .orElseGet(() -> ConfigFileOptions.file(parsed));
        boolean onlyAgentCanReadFile = cluster.isPresent() && !Files.isReadable(file) && !isDeleted(file);
        if (onlyAgentCanReadFile) {
            return Doctor.clusterOnlyResult(cluster.get());
        }
        if (!Files.exists(file)) {
            return Doctor.missingConfigResult(file);
        }
        Doctor.Result result = Doctor.examine(
                ConfigLoader.loadForCheck(file),
                file,
                !ConfigLoader.isKeepalived(file),
                cluster,
                agent,
                this::printProgress);
        return cluster.isPresent() ? result : withAgentNotRunning(result, file);
    }

    private static Doctor.Result withAgentNotRunning(Doctor.Result result, Path file) {
        Finding stopped = Finding.of(FindingCode.AGENT_NOT_RUNNING, file.toString());
        return new Doctor.Result(
                result.checks() + 1,
                Stream.concat(Stream.of(stopped), result.findings().stream()).toList(),
                result.skippedChecks(),
                result.untestedTraffic(),
                result.firewallCommands());
    }

    /** Shows each result on a terminal as it arrives. The fixes follow at the end, grouped by root cause. */
    private void printProgress(Doctor.Progress check) {
        if (output.terminal().isInteractive()) {
            List<String> problems = check.findings().stream()
                    .filter(Finding::isProblem)
                    .map(Finding::title)
                    .distinct()
                    .toList();
            String result = problems.isEmpty() ? "ok" : Excerpt.join("; ", problems);
            output.err().println(Printable.line("Checked " + check.subject() + ": " + result));
            output.err().flush();
        }
    }

    /** Returns the cluster's status, or empty if no agent responds on this host. */
    private static Optional<ClusterReport> fetchClusterStatus(ParseResult parsed) {
        try {
            return Optional.of(new ControlClient(CommonOptions.runDir(parsed), STATUS_TIMEOUT)
                    .send("status-all", ClusterReport.class));
        } catch (ControlException e) {
            return Optional.empty();
        }
    }

    private static String format(Doctor.Result result, Optional<ClusterReport> cluster, boolean verbose) {
        StringBuilder text = new StringBuilder();

        if (result.findings().stream().anyMatch(Finding::isProblem)) {
            text.append("Most of these commands must be run as root, for example after sudo -i.\n");
        } else {
            text.append("No problems found in ")
                    .append(result.checks())
                    .append(cluster.isPresent() ? " checks.\n" : " checks, but the agent is not running.\n");
        }
        result.untestedTraffic()
                .forEach(check -> text.append("Not tested: ").append(check).append('\n'));
        // If a host can connect to this one but not the other way around, a firewall is the likely cause, so the
        // commands are printed even without --verbose.
        boolean portBlocked = cluster.filter(ClusterReport::hasOneWayHost).isPresent();
        if (!result.firewallCommands().isEmpty() && !verbose && !portBlocked) {
            text.append("If you suspect a firewall, add --verbose to print"
                    + " the commands that open the required ports.\n");
        } else if (!result.firewallCommands().isEmpty()) {
            String lines = String.join("\n", result.firewallCommands());
            text.append("To open the required ports, run the line that matches your firewall on each host");
            if (lines.contains(Doctor.SUBNET_PLACEHOLDER)) {
                text.append(". Replace NETWORK with the hosts' subnet, such as 192.168.1.0/24");
            }
            text.append(":\n").append(lines.indent(4));
        }
        if (verbose) {
            result.skippedChecks()
                    .forEach(check -> text.append("Skipped: ").append(check).append('\n'));
        }
        return TextFormat.findings(result.findings()) + HostCommands.adapt(text.toString());
    }

    /**
     * Returns whether the file is missing although its directory exists. If the directory is missing too, the agent
     * probably runs in a container with a different file system.
     */
    private static boolean isDeleted(Path file) {
        Path directory = file.getParent();
        return Files.notExists(file) && directory != null && Files.isDirectory(directory);
    }
}
