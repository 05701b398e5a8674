package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.problems.OpenAlert;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * A bounded, replicated log of the latest {@link LogEntry entries} of all hosts. Two logs hold the same entries once
 * they have exchanged {@link SyncMessage}s. This class is thread-safe and does no I/O.
 *
 * <p>Wall clocks may be wrong, so a hybrid logical clock orders the entries. That clock counts milliseconds,
 * never goes back, and jumps ahead to any later time that it receives. An entry written after an exchange is
 * therefore ordered after everything that the other host had written before.
 */
final class EventLog {
    static final int MAX_ENTRIES = 1_000;

    /** Keeps a flapping host from evicting the entries of the other hosts. */
    static final int MAX_ENTRIES_PER_HOST = 300;

    /** The number of entries that fit into one peer message. */
    static final int MAX_ENTRIES_PER_MESSAGE = 40;

    /** Enough round trips to transfer a full log in each direction. */
    private static final int MAX_ROUND_TRIPS = 2 * MAX_ENTRIES / MAX_ENTRIES_PER_MESSAGE + 1;

    /**
     * How far a received time may be ahead of this host's wall clock. The limit is generous, because the wall clock may
     * say 1970 after a boot. A peer could forge an entry with the highest allowed time. Because the limit moves with
     * the wall clock, new entries still sort after such an entry, and eventually evict it.
     */
    private static final Duration MAX_LEAD = Duration.ofDays(200 * 365);

    /** The smallest change of the wall clock that counts as a step rather than as measurement noise. */
    private static final Duration MIN_CLOCK_STEP = Duration.ofSeconds(2);

    /**
     * Identifies this run of the agent. A run's entries are replicated in order, so the time of the latest one tells a
     * peer which entries are missing.
     */
    private final String runId;

    private final Supplier<Timestamp> timeSource;
    private final Timestamp started;
    private final NavigableSet<LogEntry> entries = new TreeSet<>(LogEntry.BY_LOGICAL_TIME);

    /** How far the wall clock has been stepped, for example by NTP, since this log was created. */
    private Duration clockStep = Duration.ZERO;

    /** The logical clock is this offset plus the monotonic time since {@link #started}. It only ever grows. */
    private long clockOffset;

    /** The logical time of this run's latest entry. Each entry gets a later time, even within one millisecond. */
    private long lastWriteTime;

    private Timeline timeline = Timeline.of(List.of());

    /**
     * One message in the synchronization of two event logs.
     *
     * @param clock the sender's logical clock
     * @param latestByRun for each run ID, the logical time of the latest entry that the sender has
     * @param entries the oldest entries that the receiver lacks
     */
    record SyncMessage(long clock, Map<String, Long> latestByRun, List<LogEntry> entries) {}

    EventLog(String runId, Supplier<Timestamp> timeSource) {
        this.runId = runId;
        this.timeSource = timeSource;
        this.started = timeSource.get();
    }

    /** Returns the merged view of the entries. The same instance is returned until the entries change. */
    synchronized Timeline timeline() {
        return timeline;
    }

    /**
     * Appends events of this host and returns the new entries. If the wall clock has been stepped, an extra entry
     * records the step, so that the earlier timestamps of this run can be corrected.
     */
    synchronized List<LogEntry> write(String host, List<LocalEvent> events) {
        Timestamp now = timeSource.get();
        Instant wallWithoutSteps = started.wall().plus(now.since(started));
        Duration step = Duration.between(wallWithoutSteps, now.wall()).truncatedTo(ChronoUnit.MILLIS);
        boolean steppedAgain = step.minus(clockStep).abs().compareTo(MIN_CLOCK_STEP) >= 0;
        List<LocalEvent> toWrite = new ArrayList<>(events);
        if (steppedAgain) {
            clockStep = step;
            // Every entry carries clockStep. This one has no description, so the history does not show it.
            toWrite.add(new LocalEvent(
                    LocalEvent.Phase.ONE_OFF,
                    Event.Kind.ACTED,
                    "clock",
                    /* description= */ Optional.empty(),
                    Duration.ZERO));
        }
        List<LogEntry> written = new ArrayList<>();
        for (LocalEvent event : toWrite) {
            lastWriteTime = advanceClock(now.wall().toEpochMilli()) + 1;
            written.add(new LogEntry(host, runId, lastWriteTime, now.wall(), clockStep, event));
        }
        add(written);
        return written;
    }

    /** Returns the problems that the host's previous run of the agent left open, if that run ended only recently. */
    synchronized List<Finding> problemsToResume(String host) {
        return timeline.problemsToResume(host, runId, logicalTime());
    }

    /** Appends the transitions of this host's problem tracker, and a restart of the whole cluster if there was one. */
    synchronized void writeProblems(String host, Problems problems) {
        List<LocalEvent> events = new ArrayList<>(timeline.toEvents(host, problems));
        timeline.findClusterRestart(problems.report().presence(), logicalTime()).ifPresent(events::add);
        List<LogEntry> _ = write(host, events);
    }

    synchronized List<OpenAlert> openAlerts() {
        return Receipts.findOpenAlerts(timeline.entries());
    }

    synchronized AlertHistory alertHistory(String receiver) {
        return AlertHistory.of(timeline, receiver, logicalTime());
    }

    private long logicalTime() {
        return advanceClock(timeSource.get().wall().toEpochMilli());
    }

    /** Advances the logical clock to at least the given time, and returns the clock's new value. */
    private long advanceClock(long atLeast) {
        long elapsedMillis = timeSource.get().since(started).toMillis();
        clockOffset = Math.max(clockOffset, Math.clamp(atLeast, 0, maxTime()) - elapsedMillis);
        return Math.max(clockOffset + elapsedMillis, lastWriteTime);
    }

    /** Merges entries into the log, ignoring invalid ones, and evicts the oldest entries beyond the limits. */
    synchronized void merge(List<LogEntry> received) {
        long maxTime = maxTime();
        add(received.stream().filter(entry -> entry.logicalTime() <= maxTime).toList());
    }

    private long maxTime() {
        return timeSource.get().wall().plus(MAX_LEAD).toEpochMilli();
    }

    private void add(List<LogEntry> newEntries) {
        boolean changed =
                entries.addAll(newEntries.stream().filter(LogEntry::isValid).toList());
        if (!changed) {
            return;
        }
        long _ = advanceClock(entries.getLast().logicalTime());
        evictOldest();
        List<LogEntry> kept = List.copyOf(entries);
        if (!kept.equals(timeline.entries())) {
            timeline = Timeline.of(kept);
        }
    }

    private void evictOldest() {
        Map<String, Integer> countByHost = new HashMap<>();
        for (LogEntry entry : List.copyOf(entries.descendingSet())) {
            int rankFromNewest = countByHost.merge(entry.host(), 1, Integer::sum);
            if (rankFromNewest > MAX_ENTRIES_PER_HOST) {
                entries.remove(entry);
            }
        }
        while (entries.size() > MAX_ENTRIES) {
            entries.removeFirst();
        }
    }

    /** Merges a message from another log, and returns a reply with the entries that the sender lacks. */
    synchronized SyncMessage handleSync(SyncMessage received) {
        long _ = advanceClock(received.clock());
        merge(received.entries().stream().limit(MAX_ENTRIES_PER_MESSAGE).toList());
        return newMessage(entries.stream()
                .filter(entry -> entry.logicalTime() > received.latestByRun().getOrDefault(entry.runId(), -1L))
                .limit(MAX_ENTRIES_PER_MESSAGE)
                .toList());
    }

    private synchronized SyncMessage newMessage(List<LogEntry> missingEntries) {
        return new SyncMessage(
                advanceClock(timeSource.get().wall().toEpochMilli()),
                entries.stream().collect(Collectors.toMap(LogEntry::runId, LogEntry::logicalTime, Math::max)),
                missingEntries);
    }

    /**
     * Synchronizes this log with the log of another host.
     *
     * @param transport sends a message and returns the reply, or empty if there was none
     * @return whether both logs are now complete
     */
    boolean syncWith(Function<SyncMessage, Optional<SyncMessage>> transport) {
        SyncMessage request = newMessage(List.of());
        for (int i = 0; i < MAX_ROUND_TRIPS; i++) {
            Optional<SyncMessage> reply = transport.apply(request);
            if (reply.isEmpty()) {
                return false;
            }
            request = handleSync(reply.get());
            boolean peerHasSentAll = reply.get().entries().size() < MAX_ENTRIES_PER_MESSAGE;
            if (request.entries().isEmpty() && peerHasSentAll) {
                return true;
            }
        }
        return false;
    }
}
