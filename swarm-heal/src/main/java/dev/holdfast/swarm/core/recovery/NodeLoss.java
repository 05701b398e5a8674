package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.leader.SuspectedQuorumLoss;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.nodes.NodeTimers;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Recognizes a node that Swarm has marked {@code Down}, or is about to. {@link LostHostPins} then keeps the node's
 * services from starting elsewhere, and {@link NodeDownHold} keeps them from starting twice when the node returns.
 *
 * <p>A node's agent gives the earliest warning, but never a sufficient one, because Docker keeps running while only the
 * agent restarts or stalls. A probe of Docker's gossip port therefore has to confirm it. An agent is <em>silent</em> if
 * its reports have stopped arriving although it has not announced a shutdown.
 */
final class NodeLoss {

    private NodeLoss() {}

    /**
     * Returns whether the node's host has failed, is shutting down or has lost its Docker daemon, or may follow the
     * leader on the other side of a forced recovery.
     */
    static boolean isLost(SwarmNode node, World world) {
        if (!node.isReady()) {
            return hasFailed(node, world)
                    || findDockerOutage(node, world).isPresent()
                    || RivalLeaders.mayFollowRival(node, world);
        }
        // A node that is still ready after its heartbeats would have timed out is not lost.
        return Stream.of(
                        findRemovedManager(node, world),
                        findDockerOutage(node, world).map(since -> since.plus(Timing.HEARTBEAT_TIMEOUT)))
                .flatMap(Optional::stream)
                .anyMatch(world.now()::isBefore);
    }

    /** Returns whether a node that is not ready is really gone, rather than on its way to a new leader. */
    static boolean hasFailed(SwarmNode node, World world) {
        // The time comes from the task map, because the node timers are reset whenever a poll of Docker fails.
        boolean isOverdue = Optional.ofNullable(
                        world.persistentState().taskMap().nodes().get(node.id()))
                .flatMap(TaskMap.Node::downSince)
                .filter(since ->
                        since.plus(Timing.REGISTRATION).isBefore(world.now().wall()))
                .isPresent();
        boolean isUnreachable = findLastReportOfSilentAgent(node, world).isPresent()
                && NodeLookup.dockerUnresponsiveSince(node, world).isPresent();
        return node.state() == NodeState.DOWN || isOverdue || isUnreachable;
    }

    /** Returns since when the node's Docker has been unresponsive, unless the node's agent contradicts the probe. */
    private static Optional<Timestamp> findDockerOutage(SwarmNode node, World world) {
        if (!isInDoubt(node, KnownPeers.PRESENCE_TIMEOUT, world)) {
            return Optional.empty();
        }
        return NodeLookup.dockerUnresponsiveSince(node, world);
    }

    /**
     * Returns whether the node's agent has stopped confirming that Docker works: the agent has shut down, has not
     * reported for {@code maxSilence}, or cannot list its containers.
     */
    private static boolean isInDoubt(SwarmNode node, Duration maxSilence, World world) {
        return NodeLookup.agent(node, world)
                .filter(agent -> agent.shutDownAt().isPresent()
                        || agent.reportedAt().hasReachedAge(maxSilence, world.now())
                        || agent.report().isOutOfOrder()
                        || (agent.report().isFromNode(node.id())
                                && agent.report().containers().dataLocations().isEmpty()))
                .isPresent();
    }

    /**
     * Returns whether this follower may have lost its leader without knowing it yet. A change to the Swarm would then
     * block, and could delay a forced recovery.
     */
    static boolean mayHaveLostLeader(World world) {
        return !world.docker().snapshot().orElseThrow().selfIsLeader()
                && (SuspectedQuorumLoss.detect(world).isPresent()
                        || world.docker()
                                .lastLeaderId()
                                .flatMap(world::node)
                                .filter(leader -> isInDoubt(leader, KnownPeers.PRESENCE_TIMEOUT, world))
                                .isPresent());
    }

    /**
     * Returns whether the node is ready, but may have just come back with its tasks stopped. A host can reboot or
     * restart Docker without ever being marked {@code Down}, for example while the Swarm elects a leader. This is also
     * true after any election and after the start of an agent, so it is no reason to act by itself.
     */
    static boolean mayHaveRestarted(SwarmNode node, World world) {
        boolean dockerStateIsNew = NodeLookup.currentReport(node, world)
                .filter(report -> report.swarm().state().isPresent()
                        && report.swarm().stateMillis() < Timing.NODE_RETURN.toMillis())
                .isPresent();
        // Docker can run tasks and report to the leader before it answers the agent.
        boolean dockerStateIsUnknown = NodeLookup.agent(node, world)
                .filter(agent -> agent.reportedAt().isYoungerThan(KnownPeers.PRESENCE_TIMEOUT, world.now())
                        && agent.report().awaitsDocker())
                .isPresent();
        return dockerStateIsNew
                || dockerStateIsUnknown
                || world.transientState().nodeTimers().stateSince(node).isYoungerThan(Timing.NODE_RETURN, world.now());
    }

    /**
     * Returns a deadline if the node still runs a manager that a forced recovery has removed from Raft. Such a manager
     * keeps forwarding requests to the leader, including its own node's heartbeats. When it notices its removal and
     * stops, Swarm has been observed to mark the node {@code Down} for about a second, which is too short to react to.
     */
    static Optional<Timestamp> findRemovedManager(SwarmNode node, World world) {
        boolean stillRuns = node.isOutsideRaft()
                && (world.isOwnNode(node.id())
                        || NodeLookup.currentReport(node, world)
                                .filter(Heartbeat::seesLeader)
                                .isPresent());
        if (!stillRuns) {
            return Optional.empty();
        }
        // The deadline must not depend on the node's availability. Otherwise, activating the node would reset the
        // deadline and immediately cause another pause.
        NodeTimers timers = world.transientState().nodeTimers();
        return Optional.of(Timestamp.later(timers.stateSince(node), timers.membershipSince(node))
                .plus(Timing.STEP));
    }

    /**
     * Returns when the node's heartbeats will have timed out, if its host has just fallen silent. The timeout counts
     * from when Docker stopped responding, which may be long after the agent's last report.
     */
    static Optional<Timestamp> findSilence(SwarmNode node, World world) {
        Optional<Timestamp> lastReport = findLastReportOfSilentAgent(node, world);
        if (lastReport.isEmpty() || NodeLookup.dockerResponds(node, world)) {
            return Optional.empty();
        }
        Timestamp since = NodeLookup.dockerUnresponsiveSince(node, world).orElse(lastReport.get());
        return Optional.of(since.plus(Timing.HEARTBEAT_TIMEOUT));
    }

    private static Optional<Timestamp> findLastReportOfSilentAgent(SwarmNode node, World world) {
        return NodeLookup.agent(node, world)
                .filter(agent -> agent.shutDownAt().isEmpty())
                .map(KnownPeers.Peer::reportedAt)
                .filter(at -> at.hasReachedAge(KnownPeers.PRESENCE_TIMEOUT, world.now()));
    }

    /**
     * Returns whether to probe the node's Docker daemon. Probing starts after the first missed report, so that the
     * result is available by the time the node's agent counts as silent.
     */
    static boolean needsProbe(SwarmNode node, World world) {
        if (node.state() == NodeState.DOWN || !isInDoubt(node, Timing.REPORT_OVERDUE, world)) {
            return false;
        }
        // The tasks of a returning node come and go while its Docker rejects them. The probes must continue in
        // between, because each new series of failed probes starts a new timeout.
        return Writers.of(world).existOn(node)
                || node.isCordoned()
                || NodeLookup.unchangedSince(node, world).isYoungerThan(Timing.STEP, world.now());
    }
}
