package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.data.DataRisk;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.reason.HoldReason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.NodeTimers;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Pauses a node that Swarm has marked {@code Down}, or may be about to, if the node runs <em>writers</em>: services
 * that use data on its local disk (see {@link Writers}).
 *
 * <p>Once a node is {@code Down}, Swarm no longer waits for its tasks to end ({@code Supervisor.Restart} in SwarmKit).
 * When the node returns, their replacements would start beside them, on the same volumes. A node can return in the same
 * second in which it is marked {@code Down}, so the pause starts earlier whenever there is a warning sign.
 *
 * <p>A node is <em>cordoned</em> while Holdfast, as opposed to an operator, has paused or drained it. An agent is
 * <em>silent</em> if its reports have stopped arriving although it has not announced a shutdown.
 */
final class NodeDownHold {

    private static final Hold PAUSE = Hold.pause(HoldReason.NODE_MAY_BE_DOWN);

    private NodeDownHold() {}

    /**
     * Returns the pause, if the node needs it. The pause of a node that is not ready has no deadline. That of a ready
     * node ends when the node is no longer at risk of being marked {@code Down}.
     */
    static Optional<Hold> find(SwarmNode node, World world) {
        if (!node.isReady()) {
            return Optional.of(PAUSE).filter(_ -> node.isCordoned() || isAbsentWithWriters(node, world));
        }
        return (node.isCordoned() ? findEndOfDownRisk(node, world) : findWarningSign(node, world)).map(PAUSE::until);
    }

    /**
     * Returns whether a node that is not ready has to be paused. If it is not {@code Down} yet, there must be evidence
     * that it is really gone, and one of its writers must be pinned.
     */
    private static boolean isAbsentWithWriters(SwarmNode node, World world) {
        if (node.state() == NodeState.DOWN) {
            return Writers.of(world).existOn(node);
        }
        // The node has not registered with a new leader yet. The time comes from the task map, because the node timers
        // are reset whenever a poll of Docker fails.
        boolean isOverdue = Optional.ofNullable(
                        world.persistentState().taskMap().nodes().get(node.id()))
                .flatMap(TaskMap.Node::downSince)
                .filter(since ->
                        since.plus(Timing.REGISTRATION).isBefore(world.now().wall()))
                .isPresent();
        boolean isUnreachable = findLastReportOfSilentAgent(node, KnownPeers.PRESENCE_TIMEOUT, world)
                        .isPresent()
                && NodeLookup.dockerUnresponsiveSince(node, world).isPresent();
        return (isOverdue || isUnreachable) && hasPinnedWriter(node, world);
    }

    /** Returns until when a ready node may be marked {@code Down}, if that is likely enough to pause it in advance. */
    private static Optional<Timestamp> findWarningSign(SwarmNode node, World world) {
        // Only the leader reacts to a silent host. On a follower, the silent host may be the leader itself, so the
        // pause request would block and could delay a forced recovery. The leader sends the request even if it has lost
        // its quorum. Swarm allows only one write at a time (MemoryStore.updateLock in SwarmKit), so the blocked pause
        // keeps it from logging the node as Down, which the next leader would commit just as the node returns.
        boolean isLeader = world.docker().snapshot().orElseThrow().selfIsLeader();
        return findRemovedManager(node, world)
                .or(() -> isLeader ? findSilence(node, world) : Optional.empty())
                .filter(_ -> hasPinnedWriter(node, world));
    }

    /** Returns until when a node that is ready and already cordoned may still be marked {@code Down}. */
    private static Optional<Timestamp> findEndOfDownRisk(SwarmNode node, World world) {
        List<Timestamp> ends = new ArrayList<>();
        findRemovedManager(node, world).ifPresent(ends::add);
        if (!node.isDrained() && Writers.of(world).existOn(node)) {
            findSilence(node, world).ifPresent(ends::add);
            NodeTimers timers = world.transientState().nodeTimers();
            if (node.isOutsideRaft()) {
                // The node's manager has been removed from Raft and may just have stopped. See findRemovedManager.
                ends.add(timers.unchangedSince(node).plus(Timing.STEP));
            } else if (timers.stateSince(node).isBefore(timers.unchangedSince(node))) {
                // The node was paused while it was listed as ready, and may already have missed its heartbeats.
                ends.add(timers.unchangedSince(node).plus(Timing.HEARTBEAT_TIMEOUT));
            }
        }
        return ends.stream().reduce(Timestamp::later);
    }

    /**
     * Returns a deadline if the node still runs a manager that a forced recovery has removed from Raft. Such a manager
     * keeps forwarding requests to the leader, including its own node's heartbeats. When it notices its removal and
     * stops, Swarm has been observed to mark the node {@code Down} for about a second. That is too short to react to,
     * so the node is paused in advance.
     */
    private static Optional<Timestamp> findRemovedManager(SwarmNode node, World world) {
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
     * Returns when the node's heartbeats will have timed out, if its host has just fallen silent. A silent agent alone
     * is not enough, because Docker keeps sending heartbeats while only the agent has stalled or crashed. The
     * timeout therefore counts from when Docker stopped responding, which may be long after the agent's last report.
     */
    private static Optional<Timestamp> findSilence(SwarmNode node, World world) {
        return findLastReportOfSilentAgent(node, KnownPeers.PRESENCE_TIMEOUT, world)
                .filter(_ -> !NodeLookup.dockerResponds(node, world))
                .map(reportedAt ->
                        NodeLookup.dockerUnresponsiveSince(node, world).orElse(reportedAt))
                .map(since -> since.plus(Timing.HEARTBEAT_TIMEOUT));
    }

    /**
     * Returns whether to probe the node's Docker daemon. Probing starts after the first missed report, so that the
     * result is available by the time the node's agent counts as silent.
     */
    static boolean needsProbe(SwarmNode node, World world) {
        return node.state() != NodeState.DOWN
                && findLastReportOfSilentAgent(node, Timing.REPORT_OVERDUE, world)
                        .isPresent()
                && Writers.of(world).existOn(node);
    }

    /** Returns when the node's agent last reported, if that was at least {@code minAge} ago. */
    private static Optional<Timestamp> findLastReportOfSilentAgent(SwarmNode node, Duration minAge, World world) {
        return NodeLookup.agent(node, world)
                .filter(agent -> agent.shutDownAt().isEmpty())
                .map(KnownPeers.Peer::reportedAt)
                .filter(at -> at.hasReachedAge(minAge, world.now()));
    }

    /**
     * Only pinned services justify an early pause. If an unpinned service's node is still paused after a quick reboot,
     * Swarm reschedules the service elsewhere, away from its volume.
     */
    private static boolean hasPinnedWriter(SwarmNode node, World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        Set<String> unpinned = DataRisk.findAll(taskMap).stream()
                .filter(risk -> risk.mayMove(taskMap))
                .map(risk -> risk.spec().id())
                .collect(Collectors.toSet());
        return !unpinned.containsAll(Writers.of(world).serviceIdsOn(node));
    }
}
