package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.reason.HoldReason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.NodeTimers;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Pauses a node that Swarm has marked {@code Down}, or may be about to, if the node runs <em>writers</em>: services
 * that use data on its local disk (see {@link Writers}).
 *
 * <p>Once a node is {@code Down}, Swarm no longer waits for its tasks to end ({@code Supervisor.Restart} in SwarmKit).
 * When the node returns, their replacements would start beside them, on the same volumes. A node can return in the same
 * second in which it is marked {@code Down}, so the pause starts earlier whenever {@link NodeLoss} has a warning
 * sign. A host that shuts down cleanly stops its containers, so it is only paused once it is {@code Down}.
 *
 * <p>A node is <em>cordoned</em> while Holdfast, as opposed to an operator, has paused or drained it.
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
            boolean needsPause = node.isCordoned()
                    || (NodeLoss.hasFailed(node, world) && Writers.of(world).existOn(node));
            return needsPause ? Optional.of(PAUSE) : Optional.empty();
        }
        return (node.isCordoned() ? findEndOfDownRisk(node, world) : findWarningSign(node, world)).map(PAUSE::until);
    }

    /** Returns until when a ready node may be marked {@code Down}, if that is likely enough to pause it in advance. */
    private static Optional<Timestamp> findWarningSign(SwarmNode node, World world) {
        // Only the leader reacts to a silent host. On a follower, the silent host may be the leader itself, so the
        // pause request would block and could delay a forced recovery. The leader sends the request even if it has lost
        // its quorum. Swarm allows only one write at a time (MemoryStore.updateLock in SwarmKit), so the blocked pause
        // keeps it from logging the node as Down, which the next leader would commit just as the node returns.
        boolean isLeader = world.docker().snapshot().orElseThrow().selfIsLeader();
        Optional<Timestamp> until = NodeLoss.findRemovedManager(node, world);
        if (until.isEmpty() && isLeader) {
            until = NodeLoss.findSilence(node, world);
        }
        return until.isPresent() && Writers.of(world).existOn(node) ? until : Optional.empty();
    }

    /** Returns until when a node that is ready and already cordoned may still be marked {@code Down}. */
    private static Optional<Timestamp> findEndOfDownRisk(SwarmNode node, World world) {
        List<Timestamp> ends = new ArrayList<>();
        NodeLoss.findRemovedManager(node, world).ifPresent(ends::add);
        if (node.isDrained()) {
            return ends.stream().findFirst();
        }
        // The pause itself can take the writers off the node, so their absence must not end it.
        NodeLoss.findSilence(node, world).ifPresent(ends::add);
        if (Writers.of(world).existOn(node)) {
            NodeTimers timers = world.transientState().nodeTimers();
            if (node.isOutsideRaft()) {
                // The node's manager has been removed from Raft and may just have stopped.
                ends.add(timers.unchangedSince(node).plus(Timing.STEP));
            } else if (timers.stateSince(node).isBefore(timers.unchangedSince(node))) {
                // The node was paused while it was listed as ready, and may already have missed its heartbeats.
                ends.add(timers.unchangedSince(node).plus(Timing.HEARTBEAT_TIMEOUT));
            }
        }
        return ends.stream().reduce(Timestamp::later);
    }
}
