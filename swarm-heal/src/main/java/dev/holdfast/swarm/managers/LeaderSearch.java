package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the agents whose engines have a leader of this node's cluster, and asks them. */
final class LeaderSearch {

    /** Time-out for one answer; blocks the healer's thread. */
    static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);

    /** Minimum interval between identical requests. */
    private static final Duration REQUEST_INTERVAL = Duration.ofSeconds(10);

    private final KeeperDependencies ports;
    private List<RejoinPolicy.Survivor> last = List.of();
    private List<String> lastAsked = List.of();
    private long lastNanos;

    LeaderSearch(KeeperDependencies ports) {
        this.ports = ports;
    }

    /**
     * {@return their answers, newest copy first; empty if nobody was asked} If one says that this node belongs to its
     * Swarm, only that answer is returned.
     */
    List<RejoinPolicy.Survivor> find(Maintenance.Round round, RejoinPolicy.OwnNode own) {
        SwarmSnapshot seen = round.snapshot();
        boolean mayBeOutside = switch (seen.state()) {
            case WORKER, BROKEN -> own.manager();
            // Its copy may be a fork.
            case HAS_LEADER, NO_LEADER, ELECTING -> true;
            default -> false;
        };
        if (own.clusterId().isEmpty() || !mayBeOutside) {
            last = List.of();
            return last;
        }
        String leader = seen.leader().map(Manager::id).orElse("");
        List<AgentReport> others = onePerLeader(members(own.clusterId()).stream()
                .filter(theirs -> !(seen.state() == SwarmState.HAS_LEADER
                        && theirs.leaderId().equals(leader)))
                .toList());
        List<String> asked = Stream.concat(
                        Stream.of(own.nodeId()), others.stream().map(AgentReport::agent))
                .toList();
        if (!lastAsked.equals(asked) || round.nowNanos() - lastNanos >= REQUEST_INTERVAL.toNanos()) {
            last = ask(others, own);
            lastAsked = asked;
            lastNanos = round.nowNanos();
        }
        return last;
    }

    /**
     * Picks one agent for each leader (each fork has its own). Prefers the agent on the leader's host, which knows
     * about temporary demotions. If several claim to be there, one lies, so all are returned.
     */
    private static List<AgentReport> onePerLeader(List<AgentReport> members) {
        Map<String, List<AgentReport>> byLeader = members.stream()
                .collect(Collectors.groupingBy(AgentReport::leaderId, LinkedHashMap::new, Collectors.toList()));
        return byLeader.values().stream()
                .flatMap(group -> {
                    List<AgentReport> onLeaderHost = group.stream()
                            .filter(report -> report.nodeId().equals(report.leaderId()))
                            .toList();
                    return onLeaderHost.isEmpty() ? group.stream().limit(1) : onLeaderHost.stream();
                })
                .toList();
    }

    private List<RejoinPolicy.Survivor> ask(List<AgentReport> leading, RejoinPolicy.OwnNode own) {
        List<RejoinPolicy.Survivor> all = new ArrayList<>();
        for (AgentReport report : leading) {
            PeerReply reply =
                    ports.peers().ask(report.agent(), new PeerRequest.Standing(own.nodeId()), REQUEST_TIMEOUT);
            NodeStatus nodeStatus = reply instanceof PeerReply.Standing(String cluster, NodeStatus status)
                            && cluster.equals(own.clusterId())
                    ? status
                    : null;
            var survivor = new RejoinPolicy.Survivor(report, nodeStatus, hasSeveralManagers(report));
            if (nodeStatus != null && nodeStatus.belongs()) {
                return List.of(survivor);
            }
            all.add(survivor);
        }
        return List.copyOf(all);
    }

    /** {@return whether several agents see the leader of that copy} */
    boolean hasSeveralManagers(AgentReport copy) {
        return members(copy.clusterId()).stream()
                        .filter(other -> other.leaderId().equals(copy.leaderId()))
                        .count()
                > 1;
    }

    /**
     * {@return the agents that see a leader of that cluster} The newest copy first; within a copy, the leader's agent
     * first.
     */
    List<AgentReport> members(String clusterId) {
        return ports.heard().stream()
                .filter(report -> report.state() == SwarmState.HAS_LEADER
                        && report.clusterId().equals(clusterId))
                .sorted(Comparator.comparingLong(
                                (AgentReport report) -> -report.lineage().epoch())
                        .thenComparing(report -> !report.leaderId().equals(report.nodeId())))
                .toList();
    }
}
