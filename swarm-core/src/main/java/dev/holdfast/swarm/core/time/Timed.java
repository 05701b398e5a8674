package dev.holdfast.swarm.core.time;

import java.time.Duration;

/**
 * An observed value with the timestamps needed to judge how fresh and how stable it is.
 *
 * @param asked when the value was requested; it reflects everything that happened before this time
 * @param seen when the value arrived
 * @param since since when every observation has returned the same value
 */
public record Timed<T>(T value, Moment asked, Moment seen, Moment since) {

    /** Wraps a value that has just been observed for the first time. */
    public static <T> Timed<T> at(Moment now, T value) {
        return new Timed<>(value, now, now, now);
    }

    /** Returns whether the value had been unchanged for at least the given duration when it last arrived. */
    public boolean heldFor(Duration duration) {
        return !since.isWithin(duration, seen);
    }
}
