package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;

/** The forces so far, also those of earlier runs. */
public final class Attempts {
    /** Successful forces count too, so that a swarm that keeps failing is left to the operator. */
    static final int MAX_IN_A_ROW = 3;

    static final Duration COOLDOWN = Duration.ofMinutes(10);

    private Attempts() {}

    /** {@return how many count towards {@link #MAX_IN_A_ROW}: back from now, until a gap of {@link #COOLDOWN}} */
    public static int inARow(World world) {
        int count = 0;
        Moment next = world.now();
        for (History.Entry force : world.history().of(Action.FORCE).reversed()) {
            if (!force.ended().isWithin(COOLDOWN, next)) {
                break;
            }
            count++;
            next = force.ended();
        }
        return count;
    }

    /** Exponential, with the entry's random id as jitter, so that two hosts do not retry together. */
    static Duration pauseAfter(History.Entry last, World world) {
        HealConfig heal = world.settings().heal();
        if (last.result() != Result.FAILURE) {
            return last.result() == Result.SUCCESS ? Duration.ZERO : heal.backoffMax();
        }
        long failures = world.history().of(Action.FORCE).reversed().stream()
                .takeWhile(force -> force.result() != Result.SUCCESS)
                .count();
        long min = heal.backoffMin().toNanos();
        long max = (long) Math.min((double) heal.backoffMax().toNanos(), min * Math.pow(2, (double) failures));
        return Duration.ofNanos(min + Math.floorMod(last.id(), max - min + 1));
    }
}
