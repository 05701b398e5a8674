package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.cluster.Maintenance;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.TextFormat;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast maintenance on} and {@code off}. A host in maintenance owns no VIP and
 * raises no alerts.
 *
 * @param on true for the command that starts maintenance, false for the one that ends it
 */
record MaintenanceCommand(Output output, boolean on) implements Subcommand {
    @Override
    public CommandSpec spec() {
        if (!on) {
            return CommandHelp.of("off", "Take this host out of maintenance mode")
                    .paragraph("The host can own VIPs again, and alerts about it resume.")
                    .toSpec()
                    .addOption(CommonOptions.runDirOption());
        }
        return CommandHelp.of("on", "Put this host into maintenance mode")
                .paragraph("Hands this host's VIPs over to other hosts and silences alerts about it until you run"
                        + " 'holdfast maintenance off', even across reboots. The Swarm node is not drained, so its"
                        + " containers keep running.")
                .example("Prepare this host for planned work", "sudo holdfast maintenance on")
                .toSpec()
                .addOption(CommonOptions.flag(
                        "--force", "Release the VIPs even if no other host takes over, which leaves them unreachable"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed), HandoverCommand.TIMEOUT);
        Maintenance.Response response = agent.send(
                "maintenance",
                new Maintenance.Request(on, parsed.hasMatchedOption("--force")),
                Maintenance.Response.class);
        if (!response.saved()) {
            output.err()
                    .println("warning: the state directory is not writable, so"
                            + " this change will be lost when Holdfast restarts");
        }
        String message = on
                ? "This host is in maintenance mode and owns no VIP. When"
                        + " you are done, run: sudo holdfast maintenance off"
                : "This host is no longer in maintenance mode.";
        output.out().println(message);
        if (on) {
            try {
                output.printAdaptedText(describeConsequences(agent.send("status-all", ClusterReport.class)));
            } catch (ControlException e) {
                output.err()
                        .println("warning: could not list the affected services (" + e.getMessage()
                                + "); to see them, run: holdfast status");
            }
        }
        return ExitCode.DONE;
    }

    static String describeConsequences(ClusterReport cluster) {
        return TextFormat.findings(cluster.findings()
                .filter(finding -> finding.code() == FindingCode.SERVICE_NOT_PINNED
                        || finding.code() == FindingCode.HOST_IN_MAINTENANCE)
                .toList());
    }
}
