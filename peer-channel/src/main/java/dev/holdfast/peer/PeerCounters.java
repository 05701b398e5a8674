package dev.holdfast.peer;

import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;

/** Counts refusals by reason. Outlives the channel, so a reload does not reset the counts. */
public final class PeerCounters {
    private final Map<PeerRefusal, LongAdder> counts = new EnumMap<>(PeerRefusal.class);

    public PeerCounters() {
        for (PeerRefusal refusal : PeerRefusal.values()) {
            counts.put(refusal, new LongAdder());
        }
    }

    public void count(PeerRefusal refusal) {
        LongAdder counter = counts.get(refusal);
        if (counter != null) {
            counter.increment();
        }
    }

    public long of(PeerRefusal refusal) {
        LongAdder counter = counts.get(refusal);
        return counter == null ? 0 : counter.sum();
    }

    public Map<PeerRefusal, Long> all() {
        Map<PeerRefusal, Long> all = new EnumMap<>(PeerRefusal.class);
        counts.forEach((refusal, counter) -> all.put(refusal, counter.sum()));
        return all;
    }
}
