package dev.holdfast.swarm;

import dev.holdfast.swarm.host.HealClock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * A clock for tests. Time advances only through {@link #advance} and {@link #sleep}, which returns immediately.
 */
public final class FakeClock implements HealClock {

    /** Starts just below the maximum, so that tests exercise the overflow of the monotonic clock. */
    private long nanos = Long.MAX_VALUE - Duration.ofSeconds(7).toNanos();

    /** Runs on every sleep, to simulate what other threads would do in that time. */
    public Runnable onSleep = () -> {};

    private Instant wall = Instant.parse("2026-03-01T12:00:00Z");
    private int boots = 1;

    @Override
    public synchronized Optional<String> bootId() {
        return Optional.of("boot" + boots);
    }

    /** Changes the boot ID, which invalidates all earlier readings of the monotonic clock. */
    public synchronized void reboot() {
        boots++;
    }

    @Override
    public synchronized long nanos() {
        return nanos;
    }

    @Override
    public synchronized Instant now() {
        return wall;
    }

    @Override
    public void sleep(long sleepNanos) {
        advance(Duration.ofNanos(sleepNanos));
        onSleep.run();
    }

    /** Advances both the monotonic clock and the wall clock. */
    public synchronized void advance(Duration duration) {
        nanos += duration.toNanos();
        wall = wall.plus(duration);
    }

    /** Sets the wall clock without affecting the monotonic clock. */
    public synchronized void setWall(Instant time) {
        wall = time;
    }
}
