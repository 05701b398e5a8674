package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.reason.HoldReason;
import dev.holdfast.swarm.core.time.Timestamp;
import java.util.Optional;

/**
 * One reason to keep new tasks off a node, comparable to a taint in Kubernetes. {@link NodeHolds} computes the holds,
 * and {@link HoldRule} applies them.
 *
 * @param availability {@code PAUSE} if the node may keep its tasks, or {@code DRAIN} if they must stop
 * @param deadline when the hold ends even if its cause persists; empty if it lasts for as long as its cause does
 */
public record Hold(HoldReason reason, Availability availability, Optional<Timestamp> deadline) {

    static Hold pause(HoldReason reason) {
        return new Hold(reason, Availability.PAUSE, Optional.empty());
    }

    static Hold drain(HoldReason reason) {
        return new Hold(reason, Availability.DRAIN, Optional.empty());
    }

    Hold until(Timestamp time) {
        return new Hold(reason, availability, Optional.of(time));
    }

    boolean isExpired(Timestamp now) {
        return deadline.filter(time -> !now.isBefore(time)).isPresent();
    }

    /**
     * Returns whether the node is already under this hold. A hold that asks for a pause is also satisfied by a drain,
     * and it does not matter whether Holdfast or an operator has changed the node's availability.
     */
    boolean isInEffectOn(SwarmNode node) {
        return availability == Availability.DRAIN ? node.isDrained() : !node.acceptsTasks();
    }
}
