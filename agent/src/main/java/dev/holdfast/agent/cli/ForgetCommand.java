package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.ControlCommands;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.runtime.ControlException;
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
        return CommandHelp.of("forget", "Remove a retired host from the cluster")
                .paragraph("Removes the host from the member list on all hosts, which stops the alerts about it."
                        + " Stop its agent first, and run this command on another host. If the host is still a Swarm"
                        + " node, the command prints the steps to remove it from the Swarm.")
                .example("Remove cube03", "sudo holdfast forget cube03")
                .toSpec()
                .addPositional(CommonOptions.argument(
                        "HOST", "1", "Name or IP address of the host, as shown by 'holdfast status'"))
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
        String when = cluster.presence().hasLeader() ? "" : " after the Swarm has a leader again";
        String removal = findSwarmNode(host, cluster)
                .map(node -> node + " is still a Swarm node, and can remain one without Holdfast.\n"
                        + "If you are retiring it permanently, run these commands on a manager" + when + ":\n"
                        + "    sudo docker node demote " + node + "\n    sudo docker node rm --force " + node + "\n")
                .orElse("");
        String services = cluster.has(FindingCode.DATA_HOST_UNAVAILABLE)
                ? "Some services are down because the host with their data is unavailable."
                        + " Run 'holdfast status' to see how to start them without that data.\n"
                : "";
        return "Removed " + host + " from the Holdfast cluster. The change will be replicated to the other hosts.\n"
                + removal + services;
    }

    /** Returns the host name of the host's Swarm node, unless it has characters that are unsafe in a shell command. */
    private static Optional<String> findSwarmNode(String host, ClusterReport cluster) {
        List<ClusterReport.Agent> agents = cluster.agents().stream()
                .filter(agent -> agent.name().equals(host) || agent.addresses().contains(host))
                .toList();
        return cluster.presence()
                .views()
                .flatMap(swarm -> swarm.membership().knownNodes())
                .filter(node -> node.hostname().equals(Optional.of(host))
                        || agents.stream().anyMatch(agent -> agent.hostsNode(node)))
                .flatMap(node -> node.hostname().stream())
                .filter(name -> name.matches("\\w[\\w.-]*"))
                .findFirst();
    }
}
