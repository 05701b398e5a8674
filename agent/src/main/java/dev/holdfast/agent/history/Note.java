package dev.holdfast.agent.history;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.stream.LongStream;

/**
 * A fact as it is stored and sent. It never changes.
 *
 * @param run a random name for one run of the host's agent
 * @param order when it was written, on the clock of the {@link EventLog}
 * @param written the same on the host's wall clock
 * @param clockSet how far that clock had been set since the run began
 */
record Note(String host, String run, long order, Instant written, Duration clockSet, Fact fact) {
    static final Comparator<Note> BY_ORDER =
            Comparator.comparingLong(Note::order).thenComparing(Note::run);

    private static final int MAX_NAME = 253;
    private static final int MAX_RUN = 16;
    private static final long MAX_SECONDS = 1L << 37;

    /** {@return whether it is within the limits} Another host may have written anything. */
    boolean isSane() {
        return host.length() <= MAX_NAME
                && run.length() <= MAX_RUN
                && order >= 0
                && LongStream.of(
                                written.getEpochSecond(),
                                clockSet.toSeconds(),
                                fact.age().toSeconds())
                        .allMatch(seconds -> Math.abs(seconds) < MAX_SECONDS);
    }

    /** {@return when it happened, on the clock of {@code order}} */
    long position() {
        return order - fact.age().toMillis();
    }
}
