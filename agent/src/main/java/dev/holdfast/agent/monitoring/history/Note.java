package dev.holdfast.agent.monitoring.history;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.stream.LongStream;

/**
 * An immutable entry of the {@link EventLog}: a {@link Fact} with its origin and timestamps. Entries are stored
 * on disk and replicated to other hosts in this form.
 *
 * @param host the host that wrote the entry
 * @param run a random id of the agent process that wrote the entry
 * @param order when the entry was written, in milliseconds on the logical clock of the event log
 * @param written when the entry was written, by the host's wall clock
 * @param clockSet how far that wall clock had been stepped, for example by NTP, since the process started
 */
record Note(String host, String run, long order, Instant written, Duration clockSet, Fact fact) {
    static final Comparator<Note> BY_ORDER =
            Comparator.comparingLong(Note::order).thenComparing(Note::run);

    private static final int MAX_HOST_LENGTH = 253;
    private static final int MAX_RUN_ID_LENGTH = 16;

    /** Bounds all times, so that arithmetic on them cannot overflow. */
    private static final long MAX_SECONDS = 1L << 37;

    /** Returns whether all values are within their limits. Entries from other hosts are untrusted input. */
    boolean isSane() {
        boolean timesInRange = LongStream.of(
                        written.getEpochSecond(),
                        clockSet.toSeconds(),
                        fact.age().toSeconds())
                .allMatch(seconds -> Math.abs(seconds) < MAX_SECONDS);
        return host.length() <= MAX_HOST_LENGTH && run.length() <= MAX_RUN_ID_LENGTH && order >= 0 && timesInRange;
    }

    /** Returns when the event happened, rather than when it was written, on the logical clock. */
    long position() {
        return order - fact.age().toMillis();
    }
}
