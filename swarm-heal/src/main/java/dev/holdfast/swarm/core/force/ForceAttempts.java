package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import java.time.Duration;

/**
 * Counts this host's recent forced recoveries and computes the backoff between them, which {@link BackoffElapsed}
 * enforces. The attempts are read from the journal, so the count survives a restart of the agent.
 */
public final class ForceAttempts {
    /**
     * The number of consecutive attempts that triggers the cooldown. Successful attempts count too, so that a Swarm
     * that keeps losing its quorum is left to the operator.
     */
    static final int MAX_CONSECUTIVE = 3;

    static final Duration COOLDOWN = Duration.ofMinutes(10);

    private ForceAttempts() {}

    /**
     * Counts the recent forced recoveries, going back from now until there is a gap of at least {@link #COOLDOWN}
     * without one.
     */
    public static int countConsecutive(World world) {
        int count = 0;
        Timestamp next = world.now();
        for (ActionHistory.Entry force : world.history().executed(Action.FORCE).reversed()) {
            boolean cooledDownAfterwards = !force.endedAt().isYoungerThan(COOLDOWN, next);
            if (cooledDownAfterwards) {
                break;
            }
            count++;
            next = force.endedAt();
        }
        return count;
    }

    /**
     * Returns the backoff after the given forced recovery: zero after a success, the maximum after an interruption, and
     * exponential after failures. The journal entry's random ID serves as jitter, so that two hosts do not retry
     * together.
     */
    static Duration backoffAfter(ActionHistory.Entry lastForce, World world) {
        HealConfig heal = world.config().heal();
        if (!lastForce.failed()) {
            return lastForce.succeeded() ? Duration.ZERO : heal.backoffMax();
        }
        long failures = world.history().executed(Action.FORCE).reversed().stream()
                .takeWhile(force -> !force.succeeded())
                .count();
        long minNanos = heal.backoffMin().toNanos();
        long maxNanos = heal.backoffAfter(failures).toNanos();
        long jitterNanos = Math.floorMod(lastForce.id(), maxNanos - minNanos + 1);
        return Duration.ofNanos(minNanos + jitterNanos);
    }
}
