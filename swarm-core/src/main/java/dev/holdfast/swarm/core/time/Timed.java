package dev.holdfast.swarm.core.time;

import java.time.Duration;

/**
 * A value, and how old it is.
 *
 * @param asked when it was asked for; it shows what happened before that
 * @param seen when it arrived
 * @param since since when it has been the same
 */
public record Timed<T>(T value, Moment asked, Moment seen, Moment since) {

    /** {@return a value that has just been seen for the first time} */
    public static <T> Timed<T> at(Moment now, T value) {
        return new Timed<>(value, now, now, now);
    }

    /** {@return whether it was seen to be the same for that long} */
    public boolean heldFor(Duration time) {
        return !since.isWithin(time, seen);
    }
}
