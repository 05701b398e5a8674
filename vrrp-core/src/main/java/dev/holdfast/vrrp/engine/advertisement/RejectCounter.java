package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.wire.RejectReason;
import java.util.EnumMap;
import java.util.Map;

/** Counts every rejected datagram but limits the reports, so that a packet flood does not flood the log. */
public final class RejectCounter {
    /** The minimum time between two reports of the same reason. */
    public static final long QUIET_NANOS = 30_000_000_000L;

    private static final class Counter {
        private long count;
        private long quietUntil = Long.MIN_VALUE;
    }

    /** A counter for every reason, created in advance so that counting allocates no memory. */
    private final Map<RejectReason, Counter> counters = new EnumMap<>(RejectReason.class);

    /** Starts with all counters at zero. */
    public RejectCounter() {
        for (RejectReason reason : RejectReason.values()) {
            counters.put(reason, new Counter());
        }
    }

    /** Counts a rejected packet, and returns whether to report it. */
    public boolean count(RejectReason reason, long now) {
        Counter counter = counters.get(reason);
        if (counter == null) {
            throw new IllegalArgumentException("no counter for " + reason);
        }
        counter.count++;
        if (now < counter.quietUntil) {
            return false;
        }
        counter.quietUntil = now + QUIET_NANOS;
        return true;
    }

    /** Returns the nonzero counts. */
    public Map<RejectReason, Long> counts() {
        Map<RejectReason, Long> nonzero = new EnumMap<>(RejectReason.class);
        counters.forEach((reason, counter) -> {
            if (counter.count > 0) {
                nonzero.put(reason, counter.count);
            }
        });
        return nonzero;
    }
}
