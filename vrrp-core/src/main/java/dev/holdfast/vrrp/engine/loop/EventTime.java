package dev.holdfast.vrrp.engine.loop;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.LongSupplier;

/**
 * The time of an event, for display. It remains correct if the wall clock is set later, as happens on a host without a
 * real-time clock once it reaches a time server.
 */
public final class EventTime {
    /** Smaller differences are jitter from reading two clocks. Ignoring them keeps the reported time stable. */
    private static final Duration MIN_CLOCK_STEP = Duration.ofSeconds(1);

    private final InstantSource wall;
    private final LongSupplier monotonic;
    private final long eventNanos;
    private Instant reported;

    EventTime(InstantSource wall, LongSupplier monotonic) {
        this.wall = wall;
        this.monotonic = monotonic;
        this.eventNanos = monotonic.getAsLong();
        this.reported = wall.instant();
    }

    /** Returns the time of an event that is happening now. */
    public static EventTime now() {
        return new EventTime(InstantSource.system(), EngineLoop::now);
    }

    /** Returns the event's time according to the current setting of the wall clock. */
    public Instant onWallClock() {
        Instant exact = wall.instant().minusNanos(monotonic.getAsLong() - eventNanos);
        // Not Duration.abs(): it initializes BigDecimal, which stalled the event loop for up to 70 ms.
        if (Math.abs(Duration.between(reported, exact).toMillis()) >= MIN_CLOCK_STEP.toMillis()) {
            reported = exact;
        }
        return reported;
    }
}
