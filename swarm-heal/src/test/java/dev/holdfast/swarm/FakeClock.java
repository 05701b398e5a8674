package dev.holdfast.swarm;

import dev.holdfast.swarm.host.HealClock;
import java.time.Duration;
import java.time.Instant;

/** Time that moves only when told. */
public final class FakeClock implements HealClock {

    /** Near the end of the range, so that every test crosses the overflow sooner or later. */
    private long nanos = Long.MAX_VALUE - Duration.ofSeconds(7).toNanos();

    /** What other threads do meanwhile. */
    public Runnable whileAsleep = () -> {};

    private Instant wall = Instant.parse("2026-03-01T12:00:00Z");

    @Override
    public synchronized long nanos() {
        return nanos;
    }

    @Override
    public synchronized Instant now() {
        return wall;
    }

    @Override
    public void sleep(long howLong) {
        advance(Duration.ofNanos(howLong));
        whileAsleep.run();
    }

    /** Lets time pass. */
    public synchronized void advance(Duration by) {
        nanos += by.toNanos();
        wall = wall.plus(by);
    }

    /** Sets the wall clock. */
    public synchronized void setWall(Instant to) {
        wall = to;
    }
}
