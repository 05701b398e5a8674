package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.reason.HoldReason;
import dev.holdfast.swarm.core.world.World;
import java.util.Optional;

/**
 * Holds nodes during the {@link Recovery} that follows this host's forced recovery, until Docker has restarted.
 *
 * <ul>
 *   <li>This node is drained, so that no task starts only to be stopped again by the restart.
 *   <li>The lost nodes are drained, so that the restarted leader replaces their tasks at once instead of after 30 s.
 *   <li>The surviving nodes that run services with local data ({@link Writers}) are paused. Swarm may mark them
 *       {@code Down} during the restart, and no manager could pause them then.
 * </ul>
 */
final class RecoveryHold {

    private RecoveryHold() {}

    static Optional<Hold> find(SwarmNode node, World world) {
        Recovery recovery = Recovery.of(world).orElse(null);
        if (recovery == null) {
            return Optional.empty();
        }
        // If Docker has already restarted, the recovery needs fewer holds.
        if (recovery.hasInspectedDaemon() && recovery.needsDrain(node)) {
            return Optional.of(Hold.drain(HoldReason.RECOVERING));
        }
        if (recovery.hasInspectedDaemon() && recovery.needsPause(node)) {
            return Optional.of(Hold.pause(HoldReason.RECOVERING));
        }
        return findUntilRestart(node, recovery, world)
                .map(hold -> hold.until(NodeLookup.unchangedSince(node, world).plus(Timing.STEP)));
    }

    /**
     * Keeps this node drained and the surviving nodes paused until Docker has restarted. A lost node needs no such
     * hold, and is activated as soon as it has returned and its other holds have ended.
     */
    private static Optional<Hold> findUntilRestart(SwarmNode node, Recovery recovery, World world) {
        if (world.isOwnNode(node.id())) {
            boolean awaitsRestart =
                    node.isDrainedByHoldfast() && !recovery.phase().isAfter(Recovery.Phase.RESTART);
            return awaitsRestart ? Optional.of(Hold.drain(HoldReason.RECOVERING)) : Optional.empty();
        }
        boolean awaitsRecovery = node.isPausedByHoldfast() && Recovery.isInProgress(world);
        return awaitsRecovery ? Optional.of(Hold.pause(HoldReason.RECOVERING)) : Optional.empty();
    }
}
