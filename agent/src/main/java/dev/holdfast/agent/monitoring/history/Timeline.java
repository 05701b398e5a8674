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
import java.util.stream.Stream;

/**
 * Merges the {@link EventLog} entries of all hosts into the history that operators see, with one {@link Event}
 * for each occurrence. If several hosts observe a problem, the first host to detect it supplies the start event,
 * and the last host to see it resolved supplies the end event. What a host observed during an {@link Isolation}
 * is left out. Immutable once built.
 */
final class Timeline {
    /** If one host takes an address and another yields it within this time, both entries describe the same move. */
    private static final long SAME_MOVE_MILLIS = 2_000;

    /** A duration is shown only if the wall clocks and the logical clock agree on it within this tolerance. */
    private static final long CLOCK_TOLERANCE_MILLIS = 5_000;

    private final List<LogEntry> entries;
    private final Map<String, Duration> clockStepByRun = new HashMap<>();
    private final List<Isolation> isolations;
    private final List<Item> items = new ArrayList<>();
    private final Set<String> noticeKeys = new HashSet<>();
    private final Set<String> runningAgents = new HashSet<>();
    private final Map<String, LogEntry> lastMoves = new HashMap<>();

    /** The open problems by host and key. The value is the entry, of any host, that first reported the problem. */
    private final Map<String, Map<String, LogEntry>> openProblems = new TreeMap<>();

    /** Maps the start of a service's wait for its data node to the start of the outage during which the wait began. */
    private final Map<LogEntry, LogEntry> outages = new HashMap<>();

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
                .anyMatch(entry ->
                        entry.host().equals(host) || entry.event().key().equals(LocalEvent.HOST_LOST_PREFIX + host));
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

    private void addItem(LogEntry entry, String text, Duration clientWait) {
        if (!text.isEmpty()) {
            LocalEvent event = entry.event();
            items.add(new Item(
                    entry, new Event(wallTimeOf(entry), event.kind(), event.key(), entry.host(), text), clientWait));
        }
    }

    Optional<Isolation> isolationOf(LogEntry entry) {
        return isolations.stream().filter(isolation -> isolation.covers(entry)).findFirst();
    }

    /**
     * Returns whether the entry is an observation or a failover by an isolated host, which no client noticed. The
     * other actions of an isolated host did take place, and are kept.
     */
    private boolean isUnreliable(LogEntry entry) {
        LocalEvent event = entry.event();
        boolean observation = event.phase() == LocalEvent.Phase.START
                || event.phase() == LocalEvent.Phase.YIELD
                || event.clientWait().isPositive();
        return observation
                && !Isolation.isAboutTotalContactLoss(entry)
                && isolationOf(entry).isPresent();
    }

    private void processOneOff(LogEntry entry) {
        if (isUnreliable(entry)) {
            return;
        }
        LocalEvent event = entry.event();
        String text = event.text();
        switch (event.kind()) {
            case NOTICE -> {
                if (!noticeKeys.add(event.key())) {
                    return;
                }
            }
            case AGENT_STOPPED -> runningAgents.remove(entry.host());
            case AGENT_STARTED -> {
                if (!runningAgents.add(entry.host())) {
                    text += "; its last run ended without a stop, as in a power loss or a crash";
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
        addItem(entry, text, event.clientWait());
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
        LogEntry first = findOpenOnReachableHosts(entry)
                .filter(start -> !isUnreliable(start) && !isUnreliable(entry))
                .findFirst()
                .orElse(entry);
        openProblems
                .computeIfAbsent(entry.host(), _ -> new TreeMap<>())
                .put(entry.event().key(), first);
        LogEntry outage = openProblemsOn(entry.host()).get(LocalEvent.SERVICE_OUTAGE_KEY);
        if (outage != null && first.equals(entry) && entry.event().key().startsWith(LocalEvent.SERVICE_WAITS_PREFIX)) {
            outages.put(entry, outage);
        }
        if (Isolation.isAboutTotalContactLoss(entry) && isolationOf(entry).isPresent()) {
            addItem(entry, entry.host() + " is cut off from the other hosts", Duration.ZERO);
        } else if (first.equals(entry) && !isUnreliable(entry)) {
            addItem(entry, entry.event().text(), Duration.ZERO);
        }
    }

    private void processEnd(LogEntry entry) {
        LocalEvent event = entry.event();
        LogEntry first =
                openProblems.computeIfAbsent(entry.host(), _ -> new TreeMap<>()).remove(event.key());
        // The problem ends only when the last reachable host that had it reports its end.
        if (first == null
                || isUnreliable(first)
                || findOpenOnReachableHosts(entry).anyMatch(first::equals)) {
            return;
        }
        // Close the problem on unreachable hosts too.
        openProblems.values().forEach(problems -> problems.remove(event.key(), first));
        if (event.text().isEmpty()) {
            // The loss of a host ends without a text if the host was removed from the cluster. Drop its open problems.
            openProblems.keySet().removeIf(host -> event.key().equals(LocalEvent.HOST_LOST_PREFIX + host));
            return;
        }
        LogEntry start = outages.getOrDefault(first, first);
        Duration duration = Duration.between(wallTimeOf(start), wallTimeOf(entry));
        long logicalMillis = entry.eventTime() - start.eventTime();
        boolean clocksDisagree =
                duration.isNegative() || Math.abs(logicalMillis - duration.toMillis()) > CLOCK_TOLERANCE_MILLIS;
        if (clocksDisagree) {
            addItem(entry, event.text(), Duration.ZERO);
        } else if (endsOutage(entry)) {
            addItem(entry, event.text() + "; clients waited up to " + TextFormat.duration(duration), duration);
        } else {
            addItem(entry, event.text() + ", after " + TextFormat.duration(duration), Duration.ZERO);
        }
    }

    private boolean endsOutage(LogEntry entry) {
        if (Isolation.isAboutTotalContactLoss(entry)) {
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
        boolean writerIsAlone = writerProblems.contains(LocalEvent.ALL_HOSTS_LOST_PREFIX + entry.host());
        Predicate<String> isReachable =
                host -> !writerIsAlone && !writerProblems.contains(LocalEvent.HOST_LOST_PREFIX + host);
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
        return entry.writtenAt()
                .plus(clockStepByRun.getOrDefault(entry.runId(), Duration.ZERO))
                .minus(entry.clockStep())
                .minusMillis(entry.event().age().toMillis())
                .truncatedTo(ChronoUnit.MILLIS);
    }
}
