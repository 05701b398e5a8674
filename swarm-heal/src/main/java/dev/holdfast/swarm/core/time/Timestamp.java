package dev.holdfast.swarm.core.time;

import java.time.Duration;
import java.time.Instant;

/**
 * A point in time on this host, on both the monotonic clock and the wall clock. Comparisons use the monotonic
 * clock.
 *
 * @param nanos the value of {@link System#nanoTime()}, which may overflow
 * @param wall the wall-clock time, for display and for state that outlives the process
 */
public record Timestamp(long nanos, Instant wall) implements Comparable<Timestamp> {

    public Timestamp plus(Duration duration) {
        return new Timestamp(nanos + duration.toNanos(), wall.plus(duration));
    }

    public Timestamp minus(Duration duration) {
        return new Timestamp(nanos - duration.toNanos(), wall.minus(duration));
    }

    /** Returns the time elapsed between {@code earlier} and this timestamp. */
    public Duration since(Timestamp earlier) {
        return Duration.ofNanos(nanos - earlier.nanos);
    }

    public boolean isBefore(Timestamp other) {
        return compareTo(other) < 0;
    }

    /**
     * Returns whether this timestamp is still younger than {@code maxAge} at the time {@code now}, that is, whether
     * {@code now - this < maxAge}. Call it on the earlier time, as in {@code reportedAt.isYoungerThan(TIMEOUT, now)}.
     *
     * <p>The test is not symmetric: it is also true for a timestamp that lies far after {@code now}.
     */
    public boolean isYoungerThan(Duration maxAge, Timestamp now) {
        return now.nanos - nanos < maxAge.toNanos();
    }

    /** Returns whether {@code now - this >= age}, which is the opposite of {@link #isYoungerThan}. */
    public boolean hasReachedAge(Duration age, Timestamp now) {
        return !isYoungerThan(age, now);
    }

    /** Like {@link #isYoungerThan}, but checks both clocks, because the monotonic clock stops during a suspend. */
    public boolean isFresh(Duration maxAge, Timestamp now) {
        return isYoungerThan(maxAge, now) && now.wall.toEpochMilli() - wall.toEpochMilli() < maxAge.toMillis();
    }

    public static Timestamp later(Timestamp first, Timestamp second) {
        return first.isBefore(second) ? second : first;
    }

    public static Timestamp earlier(Timestamp first, Timestamp second) {
        return first.isBefore(second) ? first : second;
    }

    @Override
    public int compareTo(Timestamp other) {
        // Unlike the values themselves, their difference stays correct when the clock overflows.
        return Long.signum(nanos - other.nanos);
    }
}
