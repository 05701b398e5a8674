package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.ControlCommands;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Advice;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Implements {@code holdfast forget}, which removes a decommissioned host from the agents' shared member list. */
record ForgetCommand(Output output) implements Subcommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @Override
    public CommandSpec spec() {
        return CommonOptions.command("forget", "Removes a host that is gone from the cluster, on all hosts.")
                .addPositional(CommonOptions.argument("HOST", "1", "its name or address, as the status shows it"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        String host = parsed.matchedPositionalValue(0, "");
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT);
        ClusterReport cluster = agent.send("status-all", ClusterReport.class);
        agent.send("forget", new ControlCommands.ForgetRequest(host), ControlServer.Empty.class);
        output.printText(describe(host, cluster));
        return ExitCode.DONE;
    }

    /** Returns the confirmation and the remaining steps, given the status from before the host was forgotten. */
    static String describe(String host, ClusterReport cluster) {
        boolean hasLeader = cluster.agents().stream()
                .flatMap(agent -> agent.swarm().stream())
                .anyMatch(swarm -> swarm.is(SwarmState.HAS_LEADER));
        String when = hasLeader ? "" : ", once holdfast status shows a leader again";
        String removal = findSwarmNode(host, cluster)
                .map(node -> "It is still a node of the Swarm. To finish, run this on a manager" + when + ":\n"
                        + String.join("\n", Advice.removeNode(node)).indent(4))
                .orElse("");
        List<Finding> waiting = cluster.findings()
                .filter(finding -> finding.code() == FindingCode.WAITS_FOR_HOST && finding.isError())
                // With another host down, a service may be waiting for that one.
                .filter(_ -> cluster.lostHosts().size() <= 1)
                .toList();
        return host + " is forgotten. The other hosts learn that from this one.\n" + removal
                + TextFormat.prefixIfPresent("These services also need your decision:\n", TextFormat.findings(waiting));
    }

    /** Returns the Swarm's name for the host, if that is safe in a command. */
    private static Optional<String> findSwarmNode(String host, ClusterReport cluster) {
        List<String> addresses = cluster.agents().stream()
                .filter(agent -> agent.name().equals(host) || agent.addresses().contains(host))
                .flatMap(agent -> agent.addresses().stream())
                .toList();
        return cluster.agents().stream()
                .flatMap(agent -> agent.swarm().stream())
                .flatMap(swarm -> swarm.membership().knownNodes())
                .filter(node -> node.hostname().equals(Optional.of(host))
                        || node.address().filter(addresses::contains).isPresent())
                .flatMap(node -> node.hostname().stream())
                .filter(name -> name.matches("\\w[\\w.-]*"))
                .findFirst();
    }
}
