package dev.holdfast.agent.monitoring.status;

import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.monitoring.status.AddressGroup.Member;
import dev.holdfast.agent.monitoring.status.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.ClusterReport.UnreachableReason;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.vrrp.fsm.VrrpState;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Formats a {@link ClusterReport} for {@code holdfast status}: the holder and successor of each virtual address,
 * the state of each host, the problems, and a summary of the Swarm.
 */
public final class ClusterStatusText {
    /** With more instances, a host's line shows only their number. */
    private static final int MAX_NAMES = 3;

    private ClusterStatusText() {}

    /** Returns the report as lines of text, with times in the clock's time zone. Only the verbose form has all effects. */
    public static String format(ClusterReport report, boolean verbose, Clock clock) {
        Stream<List<String>> hosts = report.agents().stream()
                .sorted(Comparator.comparing(ClusterStatusText::address, AddressGroup.BY_ADDRESS))
                .map(agent -> List.of(agent.name(), address(agent), formatState(agent, clock)));
        String serviceAddresses = report.agents()
                .getFirst()
                .status()
                .map(HostStatusText::formatServiceAddresses)
                .orElse("");
        String swarm = selectSwarmSource(report.agents(), clock.instant())
                .map(source -> formatSwarm(source, report.presence()))
                .orElse("");
        String problems =
                verbose ? TextFormat.findings(report.problems()) : TextFormat.foldedFindings(report.problems());
        return report.summary().map(summary -> summary + "\n\n").orElse("")
                + TextFormat.table(List.of("ADDRESS", "HOST", "SINCE", "NEXT"), addressRows(report.agents(), clock))
                + serviceAddresses + "\n"
                + TextFormat.table(List.of("HOST", "ADDRESS", "STATE"), hosts)
                + formatJoinHint(report)
                + TextFormat.prefixIfPresent("\n", problems) + swarm;
    }

    /** Explains why no other host is listed. Returns nothing if others are listed, or if a problem explains it. */
    private static String formatJoinHint(ClusterReport report) {
        Agent local = report.agents().getFirst();
        if (local.lacksPeerChannel()) {
            return report.has(FindingCode.NO_TOKEN)
                    ? ""
                    : PeersStatus.NO_TOKEN_WARNING + ".\n" + PeersStatus.HOW_TO_JOIN.indent(4);
        }
        if (!report.peers().isEmpty()) {
            return "";
        }
        if (local.status().filter(status -> status.peers().configured() == 0).isPresent()) {
            return "The other hosts are not shown: the channel between the agents is not open yet.\n";
        }
        return "No other host is known yet. To add one, run there: sudo holdfast join " + address(local) + "\n";
    }

    private static Stream<List<String>> addressRows(List<Agent> agents, Clock clock) {
        boolean incomplete = agents.stream().anyMatch(agent -> !agent.isResponding() || agent.lacksPeerChannel());
        List<List<String>> rows = new ArrayList<>();
        for (AddressGroup group : AddressGroup.of(agents)) {
            List<Member> masters = group.membersIn(VrrpState.MASTER);
            String nobody = incomplete ? "nobody that answers" : "nobody";
            String holder = masters.isEmpty() ? group.advertisingMaster().orElse(nobody) : names(masters, " and ");
            String since =
                    masters.isEmpty() ? "-" : TextFormat.ago(masters.getLast().since(), clock);
            String next = group.successors().isEmpty() ? "none known" : names(group.successors(), " or ");
            group.addresses().forEach(address -> rows.add(List.of(address, holder, since, next)));
        }
        return rows.stream().sorted(Comparator.comparing(List::getFirst, AddressGroup.BY_ADDRESS));
    }

    private static String names(List<Member> members, String separator) {
        return members.stream().map(Member::host).collect(Collectors.joining(separator));
    }

    /** Returns a peer's channel address or, for this host, its address on the interface of the first VRRP instance. */
    private static String address(Agent agent) {
        String polledAddress = agent.address().orElse("");
        if (!agent.self() || agent.instances().isEmpty()) {
            return polledAddress;
        }
        String interfaceName = agent.instances().getFirst().config().interfaceName();
        return agent.status().orElseThrow().network().interfaces().getOrDefault(interfaceName, List.of()).stream()
                .map(address -> address.replaceFirst("/.*", ""))
                .min(AddressGroup.BY_ADDRESS)
                .orElse(polledAddress);
    }

    private static String formatState(Agent agent, Clock clock) {
        if (agent.isInMaintenance()) {
            if (!agent.isResponding()) {
                return "in maintenance, " + agent.describeDowntime(clock.instant());
            }
            return "in maintenance; to end it, run there: sudo holdfast maintenance off";
        }
        if (agent.isUnreachableBecause(UnreachableReason.EXPECTED_BACK)) {
            return "away, and expected back";
        }
        if (agent.isUnreachableBecause(UnreachableReason.SLOW)) {
            return "slow" + TextFormat.parenthesized(agent.error());
        }
        if (agent.isUnreachableBecause(UnreachableReason.NOT_STARTED, UnreachableReason.NOT_UNDERSTOOD)) {
            return agent.error().orElse("");
        }
        if (!agent.isResponding()) {
            return agent.describeDowntime(clock.instant()) + TextFormat.parenthesized(agent.error());
        }
        return agent.instances().stream()
                .map(InstanceReport::state)
                .distinct()
                .map(state -> state + " of " + formatInstances(agent, state))
                .collect(Collectors.joining(", "));
    }

    private static String formatInstances(Agent agent, VrrpState state) {
        List<String> names = agent.instances().stream()
                .filter(instance -> instance.state() == state)
                .map(instance -> instance.name() + TextFormat.parenthesized(String.join("; ", instance.faults())))
                .toList();
        return names.size() > MAX_NAMES ? names.size() + " instances" : String.join(" and ", names);
    }

    /**
     * Selects the agent whose view of the Swarm is shown: a reliable view first, then the MASTER, which does the
     * healing.
     */
    private static Optional<Agent> selectSwarmSource(List<Agent> agents, Instant now) {
        return agents.stream()
                .filter(agent -> agent.swarm()
                        .filter(swarm -> !swarm.is(SwarmState.INACTIVE))
                        .isPresent())
                // True sorts after false.
                .max(Comparator.comparing((Agent agent) -> hasReliableView(agent, now))
                        .thenComparing(agent -> agent.swarm().orElseThrow().isResponsible()));
    }

    private static boolean hasReliableView(Agent agent, Instant now) {
        SwarmReport swarm = agent.swarm().orElseThrow();
        boolean namesStaleLeader =
                swarm.membership().leader().isPresent() && agent.freshSwarm(now).isEmpty();
        // A worker does not know the leader.
        return !swarm.is(SwarmState.WORKER) && !namesStaleLeader;
    }

    private static String formatSwarm(Agent source, Presence presence) {
        SwarmReport swarm = source.swarm().orElseThrow();

        if (swarm.membership().leader().isEmpty()) {
            return "\nSwarm, as " + source.name() + " sees it: " + HealText.formatState(swarm)
                    + "\n  more: holdfast status " + source.name() + "\n";
        }
        return "\nSwarm: leader " + swarm.membership().leader().get() + "\n" + formatManagers(swarm, presence);
    }

    /** Returns how many managers may fail, or a caveat if Docker still lists a host that is silent as reachable. */
    private static String formatManagers(SwarmReport swarm, Presence presence) {
        List<Agent> doubtful = presence.agents().stream()
                .filter(agent -> presence.lost().contains(agent)
                        || agent.swarm()
                                .filter(own -> own.is(SwarmState.DOCKER_DOWN))
                                .isPresent())
                .filter(swarm.membership()::reaches)
                .toList();
        return doubtful.isEmpty()
                ? HealText.formatFaultTolerance(presence.views())
                : "  this may be out of date: there is no answer from " + Presence.names(doubtful)
                        + ", and Docker needs up to 45 s to notice a lost manager\n";
    }
}
