package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.runtime.text.TextFormat;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Merges the {@link EventLog} entries of all hosts into the history that operators see, with one {@link Event}
 * for each occurrence. {@link #of} replays the entries in order; afterwards the timeline is immutable.
 *
 * <p>If several hosts observe a problem, the first host to detect it supplies the start event, and the last host
 * to see it resolved supplies the end event. What a host observed while it was cut off from all other hosts (an
 * {@link Isolation}) is left out.
 *
 * <p>A host's wall clock may be wrong, so the hosts also share a logical clock in milliseconds. An entry is
 * often written some seconds after its event. Each entry therefore has three times:
 * <ul>
 * <li>{@link LogEntry#logicalTime}: when it was written, on the logical clock. This orders the replay.
 * <li>{@link LogEntry#eventTime}: when the event happened, on the logical clock. This orders the history.
 * <li>{@link #wallTimeOf}: when the event happened, on the writer's wall clock. This is displayed.
 * </ul>
 */
final class Timeline {
    /** If one host takes an address and another yields it within this time, both entries describe the same move. */
    private static final long SAME_MOVE_MILLIS = 2_000;

    /** A duration is shown only if the wall clocks and the logical clock agree on it within this tolerance. */
    private static final long CLOCK_TOLERANCE_MILLIS = 5_000;

    private final List<LogEntry> entries;
    private final List<Isolation> isolations;
    private final List<Item> items = new ArrayList<>();

    /** For each run (agent process), how far its wall clock had been stepped in total by its last entry. */
    private final Map<String, Duration> clockStepByRun = new HashMap<>();

    /** The notices shown so far. Several hosts may record the same notice. */
    private final Set<String> noticeKeys = new HashSet<>();

    /** The hosts whose agent has recorded a start, and no stop since. */
    private final Set<String> runningAgents = new HashSet<>();

    /** The latest move shown for each virtual address, by event key. */
    private final Map<String, LogEntry> lastMoves = new HashMap<>();

    /** The open problems by host and key. The value is the entry, of any host, that first reported the problem. */
    private final Map<String, Map<String, LogEntry>> openProblems = new TreeMap<>();

    /**
     * A service may go down in a general outage, and then keep waiting for the node with its data. Its clients have
     * waited since the outage began, so this maps the start of such a wait to the start of that outage.
     */
    private final Map<LogEntry, LogEntry> outageStartByWait = new HashMap<>();

    /** An event, the log entry that reported it, and how long clients were without service because of it. */
    record Item(LogEntry source, Event event, Duration clientWait) {}

    private Timeline(List<LogEntry> entries) {
        this.entries = entries;
        this.isolations = Isolation.findAll(entries);
    }

    /** Builds the timeline from entries that are sorted by logical time. */
    static Timeline of(List<LogEntry> entries) {
        Timeline timeline = new Timeline(entries);
        entries.forEach(entry -> timeline.clockStepByRun.put(entry.runId(), entry.clockStep()));
        entries.forEach(timeline::process);
        timeline.items.sort(Comparator.comparingLong(item -> item.source().eventTime()));
        return timeline;
    }

    List<LogEntry> entries() {
        return entries;
    }

    /** Returns the events, oldest first. */
    List<Event> events() {
        return items.stream().map(Item::event).toList();
    }

    /** Returns the items that were written after the given time on the logical clock of the event log. */
    List<Item> itemsAfter(long logicalTime) {
        return items.stream()
                .filter(item -> item.source().logicalTime() > logicalTime)
                .toList();
    }

    /** Returns whether the agent of that host is known to have run. */
    boolean hasAgentRun(String host) {
        return entries.stream()
                .anyMatch(entry -> entry.host().equals(host) || entry.event().isAboutLossOf(host));
    }

    /** Returns the start entries of the problems that are still open on a host, by key. */
    Map<String, LogEntry> openProblemsOn(String host) {
        return Collections.unmodifiableMap(openProblems.getOrDefault(host, Map.of()));
    }

    private void process(LogEntry entry) {
        switch (entry.event().phase()) {
            case START -> processStart(entry);
            case END -> processEnd(entry);
            case ONE_OFF, YIELD -> processOneOff(entry);
        }
    }

    /** Shows the entry, unless it is hidden. What the other entries reveal may complete its description. */
    private void addItem(LogEntry entry, UnaryOperator<Description> complete, Duration clientWait) {
        LocalEvent event = entry.event();
        event.description()
                .map(complete)
                .ifPresent(description -> items.add(new Item(
                        entry,
                        new Event(wallTimeOf(entry), event.kind(), event.key(), entry.host(), description),
                        clientWait)));
    }

    /** Returns the isolation of the entry's writer during which the event happened, if there was one. */
    Optional<Isolation> isolationOf(LogEntry entry) {
        return isolations.stream().filter(isolation -> isolation.covers(entry)).findFirst();
    }

    /**
     * Returns whether the entry only reflects that its writer was cut off. Such a host sees problems everywhere,
     * takes the virtual address, and yields it on its return, all unnoticed by clients. Its other actions, and the
     * record of the isolation itself, are real.
     */
    private boolean isArtifactOfIsolation(LogEntry entry) {
        LocalEvent event = entry.event();
        boolean mayBeCausedByIsolation = event.phase() == LocalEvent.Phase.START
                || event.phase() == LocalEvent.Phase.YIELD
                || event.isFailover();
        return mayBeCausedByIsolation
                && !Isolation.isAboutTotalContactLoss(entry)
                && isolationOf(entry).isPresent();
    }

    private void processOneOff(LogEntry entry) {
        if (isArtifactOfIsolation(entry)) {
            return;
        }
        LocalEvent event = entry.event();
        UnaryOperator<Description> complete = UnaryOperator.identity();
        switch (event.kind()) {
            case NOTICE -> {
                boolean isFirstCopy = noticeKeys.add(event.key());
                if (!isFirstCopy) {
                    return;
                }
            }
            case AGENT_STOPPED -> runningAgents.remove(entry.host());
            case AGENT_STARTED -> {
                boolean wasStopped = runningAgents.add(entry.host());
                if (!wasStopped) {
                    complete = text -> text.and("Its last run ended without a stop, as in a power loss or a crash.");
                }
            }
            case ADDRESS_MOVED -> {
                if (isOtherSideOfLastMove(entry)) {
                    return;
                }
                lastMoves.put(event.key(), entry);
            }
            default -> {}
        }
        addItem(entry, complete, event.clientWait());
    }

    private boolean isOtherSideOfLastMove(LogEntry entry) {
        LogEntry last = lastMoves.get(entry.event().key());
        return last != null
                && last.event().phase() != entry.event().phase()
                && !last.host().equals(entry.host())
                && Math.abs(last.eventTime() - entry.eventTime()) < SAME_MOVE_MILLIS;
    }

    private void processStart(LogEntry entry) {
        // If another host has already reported the problem, this host shares that start entry.
        LogEntry firstReport = findOpenOnReachableHosts(entry)
                .filter(start -> !isArtifactOfIsolation(start) && !isArtifactOfIsolation(entry))
                .findFirst()
                .orElse(entry);
        openProblems
                .computeIfAbsent(entry.host(), _ -> new TreeMap<>())
                .put(entry.event().key(), firstReport);
        boolean isFirstReport = firstReport.equals(entry);
        LogEntry outage = openProblemsOn(entry.host()).get(LocalEvent.SERVICE_OUTAGE_KEY);
        if (outage != null && isFirstReport && entry.event().isAboutWaitForDataNode()) {
            outageStartByWait.put(entry, outage);
        }
        if (Isolation.isAboutTotalContactLoss(entry) && isolationOf(entry).isPresent()) {
            // The writer could not know whether the others were down. Their entries have since shown that they ran.
            addItem(
                    entry,
                    _ -> Description.of(entry.host(), entry.host() + " is cut off from the other hosts"),
                    Duration.ZERO);
        } else if (isFirstReport && !isArtifactOfIsolation(entry)) {
            addItem(entry, UnaryOperator.identity(), Duration.ZERO);
        }
    }

    private void processEnd(LogEntry entry) {
        LocalEvent event = entry.event();
        LogEntry firstReport =
                openProblems.computeIfAbsent(entry.host(), _ -> new TreeMap<>()).remove(event.key());
        if (firstReport == null || isArtifactOfIsolation(firstReport)) {
            // No start is waiting for this end: it was evicted, closed by another host, or never shown.
            return;
        }
        boolean stillOpenElsewhere = findOpenOnReachableHosts(entry).anyMatch(firstReport::equals);
        if (stillOpenElsewhere) {
            return;
        }
        // Close the problem on unreachable hosts too.
        openProblems.values().forEach(problems -> problems.remove(event.key(), firstReport));
        if (event.isHidden()) {
            // If the loss of a host ends with a hidden event, that host was removed from the cluster. It will never
            // report the end of its own problems, so drop them.
            openProblems.keySet().removeIf(event::isAboutLossOf);
        } else {
            addEndWithDuration(outageStartByWait.getOrDefault(firstReport, firstReport), entry);
        }
    }

    /** Shows the end of a problem. The two entries may come from hosts whose wall clocks differ. */
    private void addEndWithDuration(LogEntry start, LogEntry end) {
        Duration duration = Duration.between(wallTimeOf(start), wallTimeOf(end));
        long logicalMillis = end.eventTime() - start.eventTime();
        boolean clocksDisagree =
                duration.isNegative() || Math.abs(logicalMillis - duration.toMillis()) > CLOCK_TOLERANCE_MILLIS;
        if (clocksDisagree) {
            addItem(end, UnaryOperator.identity(), Duration.ZERO);
        } else if (endsOutage(end)) {
            addItem(
                    end,
                    text -> text.and(
                            "Clients of " + text.subject() + " waited up to " + TextFormat.duration(duration) + "."),
                    duration);
        } else {
            boolean quotesProblem =
                    end.event().kind() == Event.Kind.ERROR_OVER || end.event().kind() == Event.Kind.DONE;
            addItem(
                    end,
                    text -> text.and(
                            (quotesProblem ? "It lasted " : "That took ") + TextFormat.duration(duration) + "."),
                    Duration.ZERO);
        }
    }

    /** Returns whether clients had no service during the problem that this entry ends. */
    private boolean endsOutage(LogEntry entry) {
        if (Isolation.isAboutTotalContactLoss(entry)) {
            // One isolated host is replaced by the others. If all were isolated, the network itself was down.
            return isolationOf(entry).filter(Isolation::networkWide).isPresent();
        }
        return entry.event().kind() == Event.Kind.SERVICES_BACK
                || entry.event().code().isOutage();
    }

    /**
     * Returns the start entries of the same problem on all hosts that the entry's writer can reach. Unreachable
     * hosts are ignored, because they cannot report when the problem ends.
     */
    private Stream<LogEntry> findOpenOnReachableHosts(LogEntry entry) {
        Set<String> writerProblems = openProblemsOn(entry.host()).keySet();
        boolean writerIsAlone = writerProblems.contains(LocalEvent.allHostsLostKey(entry.host()));
        Predicate<String> isReachable =
                host -> !writerIsAlone && !writerProblems.contains(LocalEvent.hostLostKey(host));
        return openProblems.keySet().stream()
                .filter(host -> host.equals(entry.host()) || isReachable.test(host))
                .flatMap(host ->
                        Stream.ofNullable(openProblemsOn(host).get(entry.event().key())));
    }

    /**
     * Returns the wall-clock time of the entry's event, corrected for later clock steps. A host without a hardware
     * clock boots with a stale time until NTP sets it.
     */
    private Instant wallTimeOf(LogEntry entry) {
        Duration totalStep = clockStepByRun.getOrDefault(entry.runId(), Duration.ZERO);
        Duration stepSinceWrite = totalStep.minus(entry.clockStep());
        return entry.writtenAt()
                .plus(stepSinceWrite)
                .minusMillis(entry.event().age().toMillis())
                .truncatedTo(ChronoUnit.MILLIS);
    }
}
