package dev.holdfast.peer;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts every refusal, and logs each kind once a minute at most, so that a client can't fill the disk. */
public final class RefusalLog {
    private static final Logger LOG = LoggerFactory.getLogger(PeerChannel.class);
    private static final long LOG_INTERVAL_NANOS = 60_000_000_000L;

    private final PeerCounters counters;
    private final Map<PeerRefusal, Long> lastNanos = new EnumMap<>(PeerRefusal.class);

    RefusalLog(PeerCounters counters) {
        this.counters = counters;
    }

    /** @param who an address, or an address and a name */
    void refused(PeerRefusal refusal, String who, String detail) {
        counters.count(refusal);
        synchronized (lastNanos) {
            long now = System.nanoTime();
            Long last = lastNanos.get(refusal);
            if (last != null && now - last < LOG_INTERVAL_NANOS) {
                return;
            }
            lastNanos.put(refusal, now);
        }
        LOG.warn(
                "Peers: refused {}: {}{} [{}]",
                who,
                refusal.text(),
                detail.isEmpty() ? "" : ": " + detail,
                refusal.label());
    }

    /** Counts refusals by reason. Outlives the channel, so a reload does not reset the counts. */
    public static final class PeerCounters {
        private final Map<PeerRefusal, LongAdder> counts = new EnumMap<>(PeerRefusal.class);

        public PeerCounters() {
            for (PeerRefusal refusal : PeerRefusal.values()) {
                counts.put(refusal, new LongAdder());
            }
        }

        public void count(PeerRefusal refusal) {
            Objects.requireNonNull(counts.get(refusal)).increment();
        }

        public Map<PeerRefusal, Long> all() {
            Map<PeerRefusal, Long> all = new EnumMap<>(PeerRefusal.class);
            counts.forEach((refusal, counter) -> all.put(refusal, counter.sum()));
            return all;
        }
    }
}
