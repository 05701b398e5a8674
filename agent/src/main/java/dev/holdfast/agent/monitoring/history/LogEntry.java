package dev.holdfast.agent.monitoring.history;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.stream.LongStream;

/**
 * An immutable entry of the {@link EventLog}: a {@link LocalEvent} with its origin and timestamps. Entries are stored
 * on disk and replicated to other hosts in this form.
 *
 * @param host the host that wrote the entry
 * @param runId a random ID of the agent process that wrote the entry
 * @param logicalTime when the entry was written, in milliseconds on the logical clock of the event log
 * @param writtenAt when the entry was written, by the host's wall clock
 * @param clockStep how far that wall clock had been stepped, for example by NTP, since the process started
 */
record LogEntry(String host, String runId, long logicalTime, Instant writtenAt, Duration clockStep, LocalEvent event) {
    static final Comparator<LogEntry> BY_LOGICAL_TIME =
            Comparator.comparingLong(LogEntry::logicalTime).thenComparing(LogEntry::runId);

    private static final int MAX_HOST_LENGTH = 253;
    private static final int MAX_RUN_ID_LENGTH = 16;

    /** Bounds all times, so that arithmetic on them cannot overflow. */
    private static final long MAX_SECONDS = 1L << 37;

    /** Returns whether all values are within their limits. Entries from other hosts are untrusted input. */
    boolean isValid() {
        boolean timesInRange = LongStream.of(
                        writtenAt.getEpochSecond(),
                        clockStep.toSeconds(),
                        event.age().toSeconds())
                .allMatch(seconds -> Math.abs(seconds) < MAX_SECONDS);
        return host.length() <= MAX_HOST_LENGTH
                && runId.length() <= MAX_RUN_ID_LENGTH
                && logicalTime >= 0
                && timesInRange;
    }

    /** Returns when the event happened, rather than when it was written, on the logical clock. */
    long eventTime() {
        return logicalTime - event.age().toMillis();
    }
}
