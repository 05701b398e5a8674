package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.HostArgument;
import dev.holdfast.agent.api.commands.RemoteMaintenance;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.cluster.Maintenance;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.vrrp.election.VrrpState;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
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
        PositionalParamSpec host = CommonOptions.argument(
                "HOST",
                "0..1",
                "Name or IP address of a host (default: this host). Only a Swarm manager can name another host");
        if (!on) {
            return CommandHelp.of("off", "Take a host out of maintenance mode")
                    .paragraph("The host can own VIPs again, and alerts about it resume.")
                    .toSpec()
                    .addPositional(host)
                    .addOption(CommonOptions.runDirOption());
        }
        return CommandHelp.of("on", "Put a host into maintenance mode")
                .paragraph("Hands the host's VIPs over to other hosts and silences alerts about it until you run"
                        + " 'holdfast maintenance off', even across reboots. The Swarm node is not drained, so its"
                        + " containers keep running.")
                .example("Prepare this host for planned work", "sudo holdfast maintenance on")
                .example("Prepare another host, from a manager", "sudo holdfast maintenance on cube02")
                .toSpec()
                .addPositional(host)
                .addOption(CommonOptions.flag(
                        "--force", "Release the VIPs even if no other host takes over, which leaves them unreachable"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed), HandoverCommand.TIMEOUT);
        ClusterReport.Agent host = findHost(parsed, agent);
        Optional<String> remote = host.self() ? Optional.empty() : Optional.of(host.name());
        if (on) {
            host.instances().stream()
                    .filter(instance -> instance.state() == VrrpState.MASTER)
                    .forEach(instance -> output.printStep("Handing over " + instance.name()));
        }
        Maintenance.Request change = new Maintenance.Request(on, parsed.hasMatchedOption("--force"));
        Maintenance.Response response = remote.isPresent()
                ? agent.send(
                        "maintenance-of",
                        new RemoteMaintenance.Request(host.name(), change),
                        Maintenance.Response.class)
                : agent.send("maintenance", change, Maintenance.Response.class);
        if (!response.saved()) {
            output.err()
                    .println("warning: the state directory is not writable, so"
                            + " this change will be lost when Holdfast restarts");
        }
        String subject = remote.orElse("This host");
        if (!on) {
            output.out()
                    .println(subject
                            + (host.isInMaintenance()
                                    ? " is no longer in maintenance mode."
                                    : " was not in maintenance mode."));
            return ExitCode.DONE;
        }
        output.out()
                .println(subject
                        + " is in maintenance mode and owns no VIP. When you are done, run: sudo holdfast maintenance off"
                        + remote.map(name -> " " + name).orElse(""));
        output.out().flush();
        try {
            ClusterReport cluster = agent.send("status-all", ClusterReport.class);
            cluster.describeOwners().forEach(output.out()::println);
            output.printAdaptedText(describeConsequences(cluster));
        } catch (ControlException e) {
            output.err()
                    .println("warning: could not list the affected services (" + e.getMessage()
                            + "); to see them, run: holdfast status");
        }
        return ExitCode.DONE;
    }

    private static ClusterReport.Agent findHost(ParseResult parsed, ControlClient agent) throws ControlException {
        return parsed.hasMatchedPositional(0)
                ? HostArgument.requireResponding(
                        agent.send("status-all", ClusterReport.class), parsed.matchedPositionalValue(0, ""))
                : ClusterReport.Agent.local(Optional.of(agent.send("status", HostReport.class)));
    }

    static String describeConsequences(ClusterReport cluster) {
        return TextFormat.findings(cluster.findings()
                .filter(finding -> finding.code() == FindingCode.SERVICE_NOT_PINNED
                        || finding.code() == FindingCode.HOST_IN_MAINTENANCE)
                .toList());
    }
}
