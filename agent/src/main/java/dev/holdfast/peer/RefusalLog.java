package dev.holdfast.peer;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts and logs refused connections. Each reason is logged at most once a minute, so that a hostile client
 * cannot fill the disk.
 */
public final class RefusalLog {
    private static final Logger LOG = LoggerFactory.getLogger(PeerChannel.class);
    private static final long LOG_INTERVAL_NANOS = 60_000_000_000L;

    private final RefusalCounters counters;
    private final Map<PeerRefusal, Long> lastLoggedNanos = new EnumMap<>(PeerRefusal.class);

    RefusalLog(RefusalCounters counters) {
        this.counters = counters;
    }

    /**
     * Counts a refusal, and logs it unless the same reason was logged recently.
     *
     * @param peer the other side's address, and its name if known
     */
    void record(PeerRefusal refusal, String peer, Optional<String> detail) {
        counters.increment(refusal);
        synchronized (lastLoggedNanos) {
            long now = System.nanoTime();
            Long last = lastLoggedNanos.get(refusal);
            if (last != null && now - last < LOG_INTERVAL_NANOS) {
                return;
            }
            lastLoggedNanos.put(refusal, now);
        }
        LOG.warn("Peers: rejected {}: {} [{}]", peer, refusal.explain(detail), refusal.label());
    }

    /** Counts refusals by reason. Outlives the channel, so a reload does not reset the counts. */
    public static final class RefusalCounters {
        private final Map<PeerRefusal, LongAdder> counts = new EnumMap<>(PeerRefusal.class);

        public RefusalCounters() {
            for (PeerRefusal refusal : PeerRefusal.values()) {
                counts.put(refusal, new LongAdder());
            }
        }

        public void increment(PeerRefusal refusal) {
            Objects.requireNonNull(counts.get(refusal)).increment();
        }

        public Map<PeerRefusal, Long> snapshot() {
            Map<PeerRefusal, Long> snapshot = new EnumMap<>(PeerRefusal.class);
            counts.forEach((refusal, counter) -> snapshot.put(refusal, counter.sum()));
            return snapshot;
        }
    }
}
