package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/** Looks up what a manager knows about a node from the Swarm, from the node's agent and from probes. */
final class NodeLookup {

    /** The result of a probe is valid for this long. Probes are repeated every second. */
    private static final Duration PROBE_MAX_AGE = Duration.ofSeconds(3);

    private NodeLookup() {}

    /** Returns when the node's state or availability last changed. Most deadlines count from this time. */
    static Timestamp unchangedSince(SwarmNode node, World world) {
        return world.transientState().nodeTimers().unchangedSince(node);
    }

    /**
     * Returns the tasks that Swarm wants to keep running on the node. A paused node keeps its tasks unless it has been
     * marked {@code Down}, whereas a drained node keeps none.
     */
    static Stream<SwarmTask> keptTasks(SwarmNode node, Workload workload) {
        return workload.tasks().stream()
                .filter(task -> task.isOn(node.id()) && task.isWanted() && task.mayRun() && !node.isDrained());
    }

    static Optional<KnownPeers.Peer> agent(SwarmNode node, World world) {
        return world.agentOf(node);
    }

    static Optional<Heartbeat> currentReport(SwarmNode node, World world) {
        return world.currentReportOf(node);
    }

    /** Returns the query that probes the node's Docker, if the node has an address. */
    static Optional<Query.ProbeGossipPort> gossipProbe(SwarmNode node, World world) {
        return world.gossip().addressOf(node).map(Query.ProbeGossipPort::new);
    }

    /** Returns whether the node's Docker has just responded on its gossip port. */
    static boolean dockerResponds(SwarmNode node, World world) {
        return findRecentProbe(node, world).map(Timed::value).orElse(false);
    }

    /** Returns since when the probes of the node's gossip port have been failing, or empty if none has just failed. */
    static Optional<Timestamp> dockerUnresponsiveSince(SwarmNode node, World world) {
        return findRecentProbe(node, world).filter(probe -> !probe.value()).map(Timed::unchangedSince);
    }

    private static Optional<Timed<Boolean>> findRecentProbe(SwarmNode node, World world) {
        return gossipProbe(node, world)
                .flatMap(world.queryResults()::get)
                .filter(result -> result.receivedAt().isYoungerThan(PROBE_MAX_AGE, world.now()));
    }

    /** Returns whether another host is the leader, and this host is receiving reports from that host's agent. */
    static boolean isRemoteLeaderReporting(World world) {
        return world.clusterReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .anyMatch(report -> report.seesLeader()
                        && report.nodeId().equals(world.docker().lastLeaderId()));
    }

    /**
     * Returns how long to wait before acting: {@code delay} if the leader's agent is running on another host, and zero
     * otherwise. This lets the leader's agent act first, so that two agents do not take the same step.
     */
    static Duration yieldToLeader(Duration delay, World world) {
        return isRemoteLeaderReporting(world) ? delay : Duration.ZERO;
    }
}
