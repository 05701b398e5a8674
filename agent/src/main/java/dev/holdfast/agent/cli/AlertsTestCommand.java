package dev.holdfast.agent.cli;

import dev.holdfast.agent.alerts.Alerts;
import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.status.ClusterReport;
import dev.holdfast.agent.text.Layout;
import dev.holdfast.swarm.core.finding.Code;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code holdfast alerts test}. The agent sends, so the test takes the way of a real message. */
record AlertsTestCommand(Output output) implements Subcommand {
    @Override
    public CommandSpec spec() {
        return CommonOptions.command("test", "Sends a test message from this host, and names hosts that can't send.")
                .addOption(CommonOptions.runDir());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed), Duration.ofSeconds(40));
        List<Alerts.Trial> trials =
                agent.ask("alerts-test", Alerts.Trials.class).trials();
        ClusterReport cluster = agent.ask("status-all", ClusterReport.class);
        if (trials.isEmpty()) {
            return output.failed(
                    "the running agent has no receiver. To give all hosts one: sudo holdfast set alerts URL");
        }
        ExitCode exit = ExitCode.DONE;
        for (Alerts.Trial trial : trials) {
            if (trial.failure().isEmpty()) {
                output.out().println("Sent by " + trial.receiver() + ".");
            } else {
                exit = output.failed("not sent by " + trial.receiver() + ": " + trial.failure());
                trial.output().forEach(output.err()::println);
            }
        }
        cluster.findings()
                .filter(found ->
                        found.code() == Code.ALERTS_MISSING || (found.code() == Code.ALERTS_FAILING && found.remote()))
                .forEach(found -> output.err().println("warning: " + Layout.sentence(found)));
        if (cluster.others().isEmpty()) {
            output.err().println("warning: no other host has joined, so nobody would tell you that this one is lost");
        }
        return exit;
    }
}
