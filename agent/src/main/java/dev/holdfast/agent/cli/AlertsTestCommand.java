package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.alerts.Alerts;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.config.AlertsConfig;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast alerts test}, which sends a test alert to each configured receiver. The running
 * agent sends it, so the test uses the same credentials and code as a real alert.
 */
record AlertsTestCommand(Output output) implements Subcommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("test", "Send a test notification")
                .paragraph("Sends a notification from this host to each configured receiver, and warns about other"
                        + " hosts that cannot send notifications.")
                .toSpec()
                .addOption(CommonOptions.jsonOption())
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT);
        List<Alerts.TestResult> results =
                agent.send("alerts-test", Alerts.TestResults.class).results();
        ClusterReport cluster = agent.send("status-all", ClusterReport.class);
        if (results.isEmpty()) {
            return output.reportFailure(
                    "no alert receiver is configured. To set one for all hosts, run: sudo holdfast set alerts URL");
        }
        if (parsed.hasMatchedOption("--json")) {
            output.printJson(new Alerts.TestResults(results));
            return results.stream().allMatch(result -> result.failure().isEmpty()) ? ExitCode.DONE : ExitCode.FAILED;
        }
        ExitCode exitCode = ExitCode.DONE;
        for (Alerts.TestResult result : results) {
            String receiver = result.receiver()
                    + result.format()
                            .map(format -> " in the " + format + " format")
                            .orElse("");
            if (result.failure().isEmpty()) {
                output.out().println("Sent a test notification via " + receiver + ".");
            } else {
                exitCode = output.reportFailure("could not send the test notification via " + receiver + ": "
                        + result.failure().get());
                result.output().forEach(output.err()::println);
            }
            if (result.format().orElse("").equals(AlertsConfig.Format.JSON.label())) {
                output.out()
                        .println(
                                "If the receiver is ntfy, append #format=ntfy to the URL. If it is Mattermost, append #format=slack.");
            }
        }
        cluster.findings()
                .filter(AlertsTestCommand::isUntestedAlertProblem)
                .forEach(finding -> output.err().println("warning: " + finding.text()));
        if (cluster.peers().isEmpty()) {
            output.err()
                    .println("warning: no other host has joined the cluster, so"
                            + " you will not be alerted if this host fails");
        }
        return exitCode;
    }

    /** Returns whether the finding is an alerting problem that a test from this host does not reveal. */
    private static boolean isUntestedAlertProblem(Finding finding) {
        return finding.code() == FindingCode.ALERTS_MISSING
                || (finding.code() == FindingCode.ALERTS_FAILING && finding.remote());
    }
}
