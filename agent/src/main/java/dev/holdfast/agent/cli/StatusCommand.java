package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.HostArgument;
import dev.holdfast.agent.api.commands.StatusText;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.format.HostStatusText;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.HostCommands;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.ZoneId;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast status}, the default command, which prints an overview of the cluster or the
 * details of one host.
 */
record StatusCommand(Output output) implements Subcommand {
    private static final Duration CLUSTER_STATUS_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(1);

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("status", "Show the state of the VIPs, the hosts and the Swarm")
                .paragraph("Lists the MASTER of each VIP, the host that would take over next, and all current"
                        + " problems. With HOST, shows the details of one host, including what its quorum recovery"
                        + " is waiting for.")
                .example("Show an overview of the cluster", "holdfast status")
                .example("Show the details of one host", "holdfast status cube02")
                .example("Check for errors from a script", "holdfast status --check > /dev/null")
                .toSpec()
                .addPositional(CommonOptions.argument(
                        "HOST", "0..1", "Name or IP address of a host, or '" + HostArgument.THIS_HOST + "'"))
                .addOption(CommonOptions.flag(
                        "--all", "Include all hosts in the JSON output (the text overview always includes them)"))
                .addOption(CommonOptions.flag(
                        "--json",
                        "Print JSON instead of text: one host, as in /api/v1/status, or all hosts with --all or"
                                + " with --check and no HOST"))
                .addOption(CommonOptions.flag(
                        "--check",
                        "Exit with status 1 if any host (or HOST, if given) has an error; warnings are ignored"))
                .addOption(CommonOptions.flag(
                        "--verbose", "Also list the services, and the problems that result from another problem"))
                .addOption(CommonOptions.flag(
                        "--watch", "Refresh every second until you press Ctrl-C (requires a terminal)"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        if (parsed.hasMatchedOption("--watch")) {
            return watch(parsed);
        }
        boolean hasError;
        if (parsed.hasMatchedOption("--json")) {
            hasError = printJson(parsed);
        } else {
            StatusText status = fetchText(parsed);
            output.printAdaptedText(status.text());
            hasError = status.hasError();
        }
        return hasError && parsed.hasMatchedOption("--check") ? ExitCode.FAILED : ExitCode.DONE;
    }

    private ExitCode watch(ParseResult parsed) {
        if (parsed.hasMatchedOption("--json") || parsed.hasMatchedOption("--check")) {
            throw new ParameterException(
                    parsed.commandSpec().commandLine(), "--watch cannot be combined with --json or --check");
        }
        if (!output.terminal().isInteractive()) {
            return output.reportFailure("--watch requires a terminal");
        }
        boolean keepWatching = true;
        while (keepWatching) {
            String text;
            try {
                text = fetchText(parsed).text();
            } catch (ControlException e) {
                // The agent may be restarting.
                text = HostCommands.adapt("holdfast: " + e.getMessage() + "\n");
            }
            output.clearScreen();
            output.printAdaptedText(text);
            output.out().flush();
            keepWatching = output.terminal().sleep(REFRESH_INTERVAL);
        }
        return ExitCode.DONE;
    }

    /**
     * Prints the status as JSON, and returns whether it contains an error. The output covers all hosts with
     * {@code --all}, or with {@code --check} and no host. Otherwise it covers one host, like {@code /api/v1/status}.
     */
    private boolean printJson(ParseResult parsed) throws ControlException {
        if (parsed.hasMatchedOption("--all")
                || (!parsed.hasMatchedPositional(0) && parsed.hasMatchedOption("--check"))) {
            ClusterReport cluster = fetchClusterStatus(parsed);
            output.printJson(cluster);
            return cluster.problems().stream().anyMatch(Finding::isError);
        }
        HostReport host = fetchHostStatus(parsed);
        output.printJson(host);
        return host.problems().stream().anyMatch(Finding::isError);
    }

    private static StatusText fetchText(ParseResult parsed) throws ControlException {
        if (parsed.hasMatchedPositional(0)) {
            HostReport host = fetchHostStatus(parsed);
            return StatusText.of(HostStatusText.format(host, Clock.system(ZoneId.systemDefault())), host.problems());
        }
        boolean verbose = parsed.hasMatchedOption("--verbose");
        if (!verbose) {
            // Prefer the text that the agent formats, which is faster. Its times are usable only in the same time zone.
            StatusText formatted = new ControlClient(CommonOptions.runDir(parsed), CLUSTER_STATUS_TIMEOUT)
                    .send("status-text", StatusText.class);
            if (formatted.zone().equals(ZoneId.systemDefault().getId())) {
                return formatted;
            }
        }
        return StatusText.of(fetchClusterStatus(parsed), verbose);
    }

    private static ClusterReport fetchClusterStatus(ParseResult parsed) throws ControlException {
        return new ControlClient(CommonOptions.runDir(parsed), CLUSTER_STATUS_TIMEOUT)
                .send("status-all", ClusterReport.class);
    }

    private static HostReport fetchHostStatus(ParseResult parsed) throws ControlException {
        String host = parsed.matchedPositionalValue(0, HostArgument.THIS_HOST);
        Path runDir = CommonOptions.runDir(parsed);
        return host.equals(HostArgument.THIS_HOST)
                ? new ControlClient(runDir).send("status", HostReport.class)
                : HostArgument.requireResponding(fetchClusterStatus(parsed), host)
                        .status()
                        .orElseThrow();
    }
}
