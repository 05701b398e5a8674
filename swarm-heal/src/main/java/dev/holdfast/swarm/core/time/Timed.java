package dev.holdfast.swarm.core.time;

import java.time.Duration;

/**
 * An observed value with the timestamps needed to judge how fresh and how stable it is.
 *
 * @param requestedAt when the value was requested; it reflects everything that happened before this time
 * @param receivedAt when the value arrived
 * @param unchangedSince when the value last changed; every observation since then has returned the same value
 */
public record Timed<T>(T value, Timestamp requestedAt, Timestamp receivedAt, Timestamp unchangedSince) {

    /** Wraps a value that has just been observed for the first time. */
    public static <T> Timed<T> at(Timestamp now, T value) {
        return new Timed<>(value, now, now, now);
    }

    /** Returns whether the value had been unchanged for at least the given duration when it last arrived. */
    public boolean wasUnchangedFor(Duration duration) {
        return unchangedSince.hasReachedAge(duration, receivedAt);
    }
}
