package dev.holdfast.vrrp.engine.loop;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.function.LongSupplier;

/**
 * When something happened, for display. The wall clock may be set afterwards: a host without a clock chip boots in the
 * past, until it hears from a time server.
 */
public final class EventTime {
    /** Smaller differences come from reading two clocks. Ignoring them keeps the reported time stable. */
    private static final Duration MIN_CLOCK_STEP = Duration.ofSeconds(1);

    private final InstantSource wall;
    private final LongSupplier monotonic;
    private final long nanos;
    private Instant reported;

    EventTime(InstantSource wall, LongSupplier monotonic) {
        this.wall = wall;
        this.monotonic = monotonic;
        this.nanos = monotonic.getAsLong();
        this.reported = wall.instant();
    }

    /** The current moment. */
    public static EventTime now() {
        return new EventTime(InstantSource.system(), EngineLoop::now);
    }

    /** By the wall clock as it is set now. */
    public Instant onWallClock() {
        Instant exact = wall.instant().minusNanos(monotonic.getAsLong() - nanos);
        // Not Duration.abs(): it initializes BigDecimal, which stalled the event loop for up to 70 ms.
        if (Math.abs(Duration.between(reported, exact).toMillis()) >= MIN_CLOCK_STEP.toMillis()) {
            reported = exact;
        }
        return reported;
    }
}
