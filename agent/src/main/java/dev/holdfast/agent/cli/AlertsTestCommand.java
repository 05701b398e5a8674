package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.monitoring.alerts.Alerts;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.Layout;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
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
        return CommonOptions.command("test", "Sends a test message from this host, and names hosts that can't send.")
                .addOption(CommonOptions.runDir());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT);
        List<Alerts.Trial> results =
                agent.ask("alerts-test", Alerts.Trials.class).trials();
        ClusterReport cluster = agent.ask("status-all", ClusterReport.class);
        if (results.isEmpty()) {
            return output.failed(
                    "the running agent has no receiver. To give all hosts one: sudo holdfast set alerts URL");
        }
        ExitCode exitCode = ExitCode.DONE;
        for (Alerts.Trial result : results) {
            if (result.failure().isEmpty()) {
                output.out().println("Sent by " + result.receiver() + ".");
            } else {
                exitCode = output.failed("not sent by " + result.receiver() + ": " + result.failure());
                result.output().forEach(output.err()::println);
            }
        }
        cluster.findings()
                .filter(AlertsTestCommand::isUntestedAlertProblem)
                .forEach(finding -> output.err().println("warning: " + Layout.sentence(finding)));
        if (cluster.others().isEmpty()) {
            output.err().println("warning: no other host has joined, so nobody would tell you that this one is lost");
        }
        return exitCode;
    }

    /** Returns whether the finding is an alerting problem that a test from this host does not reveal. */
    private static boolean isUntestedAlertProblem(Finding finding) {
        return finding.code() == Code.ALERTS_MISSING || (finding.code() == Code.ALERTS_FAILING && finding.remote());
    }
}
