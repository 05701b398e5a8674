package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.ClusterStatusText;
import dev.holdfast.agent.monitoring.status.HostReport;
import dev.holdfast.agent.monitoring.status.HostStatusText;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.swarm.core.finding.Finding;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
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
    private static final String THIS_HOST = "localhost";

    @Override
    public CommandSpec spec() {
        return CommonOptions.command("status", "Shows who holds each address, who is next, and the state of each host.")
                .addPositional(CommonOptions.argument(
                        "HOST",
                        "0..1",
                        "details of one host, with what its healing waits for: its name, its address, or " + THIS_HOST))
                .addOption(CommonOptions.flag(
                        "--all", "all hosts (the default for text); with --json, the status of each"))
                .addOption(CommonOptions.flag("--json", "the same as /api/v1/status"))
                .addOption(CommonOptions.flag(
                        "--check", "exit with 1 if there is an error on any host, or on HOST; warnings don't count"))
                .addOption(CommonOptions.flag("--verbose", "also lists every consequence of a problem"))
                .addOption(CommonOptions.flag("--watch", "refreshes every second until Ctrl-C; needs a terminal"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        if (parsed.hasMatchedOption("--watch")) {
            return watch(parsed);
        }
        View view = fetchView(parsed);
        if (parsed.hasMatchedOption("--json")) {
            output.printJson(view.report());
        } else {
            output.printText(view.text().get());
        }
        boolean hasError = view.problems().stream().anyMatch(Finding::isError);
        return hasError && parsed.hasMatchedOption("--check") ? ExitCode.FAILED : ExitCode.DONE;
    }

    private ExitCode watch(ParseResult parsed) {
        if (parsed.hasMatchedOption("--json") || parsed.hasMatchedOption("--check")) {
            throw new ParameterException(
                    parsed.commandSpec().commandLine(), "--watch does not work with --json or --check");
        }
        if (!output.terminal().isInteractive()) {
            return output.reportFailure("--watch needs a terminal");
        }
        boolean keepWatching = true;
        while (keepWatching) {
            String text;
            try {
                text = fetchView(parsed).text().get();
            } catch (ControlException e) {
                // The agent may be restarting.
                text = "holdfast: " + e.getMessage() + "\n";
            }
            output.clearScreen();
            output.printText(text);
            output.out().flush();
            keepWatching = output.terminal().sleep(REFRESH_INTERVAL);
        }
        return ExitCode.DONE;
    }

    /**
     * A host's or the cluster's status in the forms that the command needs. All come from one request, so the exit
     * code always matches the output.
     *
     * @param report the value to print for {@code --json}
     * @param problems the findings that {@code --check} evaluates
     * @param text renders the report as text
     */
    private record View(Record report, List<Finding> problems, Supplier<String> text) {}

    /**
     * Text output covers the whole cluster unless a host is named. JSON covers one host, like
     * {@code /api/v1/status}, except with {@code --all}, or when {@code --check} without a host has to evaluate
     * every host.
     */
    private static boolean showsAllHosts(ParseResult parsed) {
        boolean hostGiven = parsed.hasMatchedPositional(0);
        if (!parsed.hasMatchedOption("--json")) {
            return !hostGiven;
        }
        return parsed.hasMatchedOption("--all") || (!hostGiven && parsed.hasMatchedOption("--check"));
    }

    private static View fetchView(ParseResult parsed) throws ControlException {
        Clock clock = Clock.system(ZoneId.systemDefault());
        if (showsAllHosts(parsed)) {
            ClusterReport cluster = fetchClusterStatus(parsed);
            return new View(
                    cluster,
                    cluster.problems(),
                    () -> ClusterStatusText.format(cluster, parsed.hasMatchedOption("--verbose"), clock));
        }
        HostReport host = fetchHostStatus(parsed, parsed.matchedPositionalValue(0, THIS_HOST));
        return new View(host, host.problems(), () -> HostStatusText.format(host, clock));
    }

    private static ClusterReport fetchClusterStatus(ParseResult parsed) throws ControlException {
        return new ControlClient(CommonOptions.runDir(parsed), CLUSTER_STATUS_TIMEOUT)
                .send("status-all", ClusterReport.class);
    }

    private static HostReport fetchHostStatus(ParseResult parsed, String host) throws ControlException {
        Path runDir = CommonOptions.runDir(parsed);
        return host.equals(THIS_HOST)
                ? new ControlClient(runDir).send("status", HostReport.class)
                : statusOf(fetchClusterStatus(parsed), host);
    }

    private static HostReport statusOf(ClusterReport cluster, String host) throws ControlException {
        ClusterReport.Agent agent = cluster.agents().stream()
                .filter(candidate -> candidate.name().equalsIgnoreCase(host)
                        || candidate.addresses().contains(host))
                .findFirst()
                .orElseThrow(() -> new ControlException("no host " + host + " is known here. Known hosts: "
                        + cluster.agents().stream()
                                .map(ClusterReport.Agent::name)
                                .collect(Collectors.joining(", "))));
        return agent.status()
                .orElseThrow(() -> new ControlException(
                        host + " does not answer: " + agent.error().orElse("")));
    }
}
