package dev.holdfast.swarm.core.time;

import java.time.Duration;
import java.time.Instant;

/**
 * A point in time on this host. Decisions use the monotonic clock. The wall clock is for people, and for what outlives the process.
 *
 * @param nanos as {@link System#nanoTime()}, so it may overflow
 */
public record Moment(long nanos, Instant wall) implements Comparable<Moment> {

    public Moment plus(Duration time) {
        return new Moment(nanos + time.toNanos(), wall.plus(time));
    }

    public Moment minus(Duration time) {
        return new Moment(nanos - time.toNanos(), wall.minus(time));
    }

    /** {@return the time from an earlier moment to this one} */
    public Duration since(Moment earlier) {
        return Duration.ofNanos(nanos - earlier.nanos);
    }

    public boolean isBefore(Moment other) {
        return compareTo(other) < 0;
    }

    /** {@return whether less than that time has passed until {@code now}} */
    public boolean isWithin(Duration time, Moment now) {
        return now.nanos - nanos < time.toNanos();
    }

    /** {@return the same on both clocks} The monotonic one stops while the host is suspended. */
    public boolean isFresh(Duration maxAge, Moment now) {
        return isWithin(maxAge, now) && now.wall.toEpochMilli() - wall.toEpochMilli() < maxAge.toMillis();
    }

    public static Moment later(Moment one, Moment other) {
        return one.isBefore(other) ? other : one;
    }

    public static Moment earlier(Moment one, Moment other) {
        return one.isBefore(other) ? one : other;
    }

    @Override
    public int compareTo(Moment other) {
        return Long.signum(nanos - other.nanos);
    }
}
