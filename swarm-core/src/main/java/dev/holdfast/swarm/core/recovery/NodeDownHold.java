package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.data.DataRisk;
import dev.holdfast.swarm.core.peer.AgentReport;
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
 * Pauses a node with {@link Writers} that Swarm has marked {@code Down}, or may be about to.
 *
 * <p>Once a node is {@code Down}, Swarm no longer waits for its tasks to end ({@code Supervisor.Restart} in SwarmKit).
 * When the node returns, their replacements would start beside them, on the same volumes. A node can return in the same
 * second in which it is marked {@code Down}, so the pause starts earlier whenever there is a warning sign.
 */
final class NodeDownHold {

    private static final Hold PAUSE = Hold.pause(HoldReason.NODE_MAY_BE_DOWN);

    private NodeDownHold() {}

    static Optional<Hold> find(SwarmNode node, World world) {
        if (!node.isReady()) {
            return Optional.of(PAUSE).filter(_ -> node.isCordoned() || isAbsentWithWriters(node, world));
        }
        return (node.isCordoned() ? findEndOfDoubt(node, world) : findWarningSign(node, world)).map(PAUSE::until);
    }

    private static boolean isAbsentWithWriters(SwarmNode node, World world) {
        if (node.state() == NodeState.DOWN) {
            return Writers.of(world).existOn(node);
        }
        // The node has not registered with a new leader yet. Unlike the node timers, the task map outlasts a failed
        // poll.
        boolean isOverdue = Optional.ofNullable(
                        world.persistentState().taskMap().nodes().get(node.id()))
                .flatMap(TaskMap.Node::downSince)
                .filter(since ->
                        since.plus(Timing.REGISTRATION).isBefore(world.now().wall()))
                .isPresent();
        boolean isUnreachable = findLastReportOfSilentAgent(node, KnownPeers.PRESENCE_TIMEOUT, world)
                        .isPresent()
                && NodeFacts.dockerFailsToRespond(node, world);
        return (isOverdue || isUnreachable) && hasPinnedWriter(node, world);
    }

    /** Returns until when a ready node may be marked {@code Down}, if that is likely enough to pause it in advance. */
    private static Optional<Timestamp> findWarningSign(SwarmNode node, World world) {
        // On a follower, the silent host may be the leader. A request would then block, and could delay a force.
        // The leader tries even if it has lost its quorum. Swarm has only one write in flight at a time, so the leader
        // then cannot log the node as Down, which the next leader would commit just as the node returns.
        boolean isLeader = world.docker().snapshot().orElseThrow().selfIsLeader();
        return findRemovedManager(node, world)
                .or(() -> isLeader ? findSilence(node, world) : Optional.empty())
                .filter(_ -> hasPinnedWriter(node, world));
    }

    /** Returns until when a node that is ready and already cordoned may still be marked {@code Down}. */
    private static Optional<Timestamp> findEndOfDoubt(SwarmNode node, World world) {
        List<Timestamp> ends = new ArrayList<>();
        findRemovedManager(node, world).ifPresent(ends::add);
        if (!node.isDrained() && Writers.of(world).existOn(node)) {
            findSilence(node, world).ifPresent(ends::add);
            NodeTimers timers = world.transientState().nodeTimers();
            if (node.isOutsideRaft()) {
                // Its removed manager may just have stopped.
                ends.add(timers.unchangedSince(node).plus(Timing.STEP));
            } else if (timers.stateSince(node).isBefore(timers.unchangedSince(node))) {
                // The node was paused while it was listed as ready, and may already have missed its heartbeats.
                ends.add(timers.unchangedSince(node).plus(Timing.HEARTBEAT_TIMEOUT));
            }
        }
        return ends.stream().reduce(Timestamp::later);
    }

    /**
     * Returns a deadline if the node runs a manager that a force has removed from Raft. Such a manager keeps forwarding
     * requests to the leader, including its own node's heartbeats. When it notices its removal and stops, Swarm can mark
     * the node {@code Down} for a second, which is too short to react to.
     */
    private static Optional<Timestamp> findRemovedManager(SwarmNode node, World world) {
        boolean stillRuns = node.isOutsideRaft()
                && (world.isOwnNode(node.id())
                        || NodeFacts.currentReport(node, world)
                                .filter(AgentReport::seesLeader)
                                .isPresent());
        if (!stillRuns) {
            return Optional.empty();
        }
        // The deadline does not depend on the availability, or the end of the pause would start the next one.
        NodeTimers timers = world.transientState().nodeTimers();
        return Optional.of(Timestamp.later(timers.stateSince(node), timers.membershipSince(node))
                .plus(Timing.STEP));
    }

    /**
     * Returns when the node's heartbeats will have timed out, if its host has just fallen silent. A silent agent alone
     * is not enough, because Docker keeps sending heartbeats while only the agent has stalled or crashed.
     */
    private static Optional<Timestamp> findSilence(SwarmNode node, World world) {
        return findLastReportOfSilentAgent(node, KnownPeers.PRESENCE_TIMEOUT, world)
                .filter(_ -> !NodeFacts.dockerResponds(node, world))
                .map(reportedAt -> reportedAt.plus(Timing.HEARTBEAT_TIMEOUT));
    }

    /** Returns whether to probe the node's Docker, so that the result is known by the time its agent counts as silent. */
    static boolean needsProbe(SwarmNode node, World world) {
        return node.state() != NodeState.DOWN
                && findLastReportOfSilentAgent(node, Timing.REPORT_OVERDUE, world)
                        .isPresent()
                && Writers.of(world).existOn(node);
    }

    /**
     * Returns the time of the last report if it is at least {@code minAge} old. A node that is still ready after the
     * heartbeat timeout has a working Docker, so the silence of its agent then no longer counts.
     */
    private static Optional<Timestamp> findLastReportOfSilentAgent(SwarmNode node, Duration minAge, World world) {
        return NodeFacts.agent(node, world)
                .filter(agent -> agent.shutDownAt().isEmpty())
                .map(KnownPeers.Peer::reportedAt)
                .filter(at -> at.hasReachedAge(minAge, world.now()))
                .filter(at -> !node.isReady() || at.isYoungerThan(Timing.HEARTBEAT_TIMEOUT, world.now()));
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
