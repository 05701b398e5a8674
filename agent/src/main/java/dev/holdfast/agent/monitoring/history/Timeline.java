package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.problems.Problem;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.problems.Transition;
import dev.holdfast.agent.monitoring.status.cluster.Presence;
import dev.holdfast.agent.runtime.text.TextFormat;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Merges the {@link EventLog} entries of all hosts into the history that operators see, with one {@link Event} for each
 * occurrence. {@link #of} replays the entries in order; afterwards the timeline is immutable.
 *
 * <p>Each host records the transitions of its own {@code ProblemTracker}. The first start and the first end of a
 * problem are shown. The problems that a host saw while it was isolated from the others are left out.
 *
 * <p>Because the timeline knows what has already been recorded, it also tells the event log what to write next
 * ({@link #toEvents}, {@link #findClusterRestart}), and a restarted agent which problems to resume.
 *
 * <p>A host's wall clock may be wrong, so the hosts also share a hybrid logical clock. It counts milliseconds since the
 * epoch like a wall clock, but never goes back, and jumps ahead to any later time that it sees. An entry is often
 * written some seconds after its event. Each entry therefore has four times:
 *
 * <ul>
 *   <li>{@link LogEntry#logicalTime}: when it was written, on the logical clock. This orders the replay.
 *   <li>{@link LogEntry#eventTime}: when the event happened, on the logical clock. This orders the history.
 *   <li>{@link #wallTimeOf}: when the event happened, on the writer's wall clock. This is displayed.
 *   <li>{@link #correctedTimeOf}: when it was written, corrected for forward clock steps. This determines its age.
 * </ul>
 */
final class Timeline {
    /** If one host takes over a VIP and another yields it within this time, both entries describe the same move. */
    private static final long SAME_MOVE_MILLIS = 2_000;

    /** A duration is shown only if the wall clocks and the logical clock agree on it within this tolerance. */
    private static final long CLOCK_TOLERANCE_MILLIS = 5_000;

    /** The hosts notice the start and the end of a partition up to one poll apart. */
    private static final long PARTITION_SLACK_MILLIS = 10_000;

    /**
     * Once this many problems are open, no further service problems are recorded. Other problems have twice this limit,
     * so that the loss of a host is still recorded when many services fail.
     */
    private static final int MAX_OPEN_PROBLEMS = 40;

    /**
     * An agent that restarts within this time of its last entry resumes its open problems. After a longer break, they
     * may have ended long ago.
     */
    private static final long RESUME_MILLIS = 300_000;

    private final List<LogEntry> entries;

    private final List<Item> items = new ArrayList<>();

    /** For each run (agent process), how far its wall clock had been stepped in total by its last entry. */
    private final Map<String, Duration> clockStepByRun = new HashMap<>();

    /** The notices and outcomes shown so far. Several hosts may record the same one. */
    private final Set<String> noticeKeys = new HashSet<>();

    /** The hosts whose agent has recorded a start, and no stop since. */
    private final Set<String> runningAgents = new HashSet<>();

    /** For each host, the latest start of an agent whose previous run recorded no stop. */
    private final Map<String, LogEntry> uncleanStarts = new HashMap<>();

    /** The latest move shown for each VIP, by event key. */
    private final Map<String, LogEntry> lastMoves = new HashMap<>();

    /** The open problems, by key. */
    private final Map<String, Occurrence> openProblems = new HashMap<>();

    /**
     * An event, and the log entry that reported it. {@code failover} is positive if the VIP had no owner for that long.
     */
    record Item(LogEntry source, Event event, Duration failover) {}

    /**
     * An open problem.
     *
     * @param start the entry that first reported it
     * @param observers the hosts whose running agent has reported it
     * @param continuousObservers the hosts that have observed it since its start, without a crash or a reboot. Its
     *     duration is only known while there is at least one
     * @param titles the titles under which it has been shown
     */
    private record Occurrence(
            LogEntry start, Set<String> observers, Set<String> continuousObservers, Set<String> titles) {}

    private Timeline(List<LogEntry> entries) {
        this.entries = entries;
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

    /** Returns the events that a host should write to the log for the problems that have just started or ended. */
    List<LocalEvent> toEvents(String host, Problems problems) {
        Set<String> open = openProblemsOn(host);
        // Limit the number of starts. Every service can have a problem at once, and those entries must not evict the
        // VIP moves and the repairs from the log.
        List<Transition> all =
                problems.transitions().stream().filter(Transition::isStart).toList();
        Predicate<Transition> ofService = start -> start.problem().finding().is(Trait.SERVICE_FAULT);
        Stream<Transition> starts = Stream.concat(
                all.stream().filter(ofService.negate()).limit(Math.max(0, 2 * MAX_OPEN_PROBLEMS - open.size())),
                all.stream().filter(ofService).limit(Math.max(0, MAX_OPEN_PROBLEMS - open.size())));
        Stream<Transition> ends = problems.transitions().stream()
                .filter(transition -> !transition.isStart()
                        && open.contains(transition.problem().key()));
        return Stream.concat(starts, ends)
                .map(transition ->
                        LocalEvent.of(transition, problems.report().presence().isMinority()))
                .toList();
    }

    /** Returns the event for a restart of all hosts that has not been recorded yet. */
    Optional<LocalEvent> findClusterRestart(Presence presence, long now) {
        return ClusterRestart.detect(entries, this::correctedTimeOf, uncleanStarts, presence, now);
    }

    /** Returns the items whose {@link #correctedTimeOf corrected time} is after the given logical time. */
    List<Item> itemsAfter(long logicalTime) {
        return items.stream()
                .filter(item -> correctedTimeOf(item.source()) > logicalTime)
                .toList();
    }

    /**
     * Returns the logical time from which the age of an entry is counted. The logical clock follows a forward step of
     * the wall clock, which must not make the entries from just before the step look old.
     *
     * <p>For example, a host boots with a clock that is a day behind, and writes an entry. When NTP then sets the
     * clock, the logical clock also jumps by a day, so the entry would seem a day old. Its wall-clock time is corrected
     * for the step, and both clocks count from the epoch, so the later of the two times is used.
     */
    long correctedTimeOf(LogEntry entry) {
        return Math.max(
                entry.logicalTime(), wallTimeOf(entry).plus(entry.event().age()).toEpochMilli());
    }

    /** Returns the keys of the open problems that the running agent of a host has reported. */
    private Set<String> openProblemsOn(String host) {
        return openProblems.entrySet().stream()
                .filter(open -> open.getValue().observers().contains(host))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /** Returns the open problems that an agent resumes if it starts at the given logical time. */
    List<Finding> problemsToResume(String host, String runId, long time) {
        return openProblems.values().stream()
                .filter(open -> open.observers().contains(host) && resumesProblems(host, runId, time))
                .flatMap(open -> open.start().event().finding().stream())
                .filter(recorded -> Problem.hasKnownCode(recorded.code()))
                .map(RecordedFinding::toFinding)
                .toList();
    }

    /**
     * Returns whether an earlier run of the host's agent wrote an entry within {@link #RESUME_MILLIS} before the time.
     */
    private boolean resumesProblems(String host, String runId, long time) {
        return entries.stream()
                .filter(entry -> entry.host().equals(host) && !entry.runId().equals(runId))
                .anyMatch(entry -> entry.logicalTime() <= time && time - entry.logicalTime() < RESUME_MILLIS);
    }

    private void process(LogEntry entry) {
        switch (entry.event().phase()) {
            case START, START_IN_MINORITY -> processStart(entry);
            case END, END_UNTIMED -> processEnd(entry);
            case ONE_OFF, BOOT, YIELD -> processOneOff(entry);
        }
    }

    /**
     * Adds the entry to the history, unless it is hidden. {@code amend} completes its description with what the other
     * entries reveal.
     */
    private void addItem(LogEntry entry, UnaryOperator<Description> amend, Duration failover) {
        LocalEvent event = entry.event();
        event.describe()
                .map(amend)
                .ifPresent(description -> items.add(new Item(
                        entry,
                        new Event(wallTimeOf(entry), event.kind(), event.key(), entry.host(), description),
                        failover)));
    }

    /**
     * Returns whether the entry's writer was isolated at the time. A host that writes an entry is running, so if it
     * counted as lost at about the same time, it must have been isolated rather than down.
     */
    private boolean wasIsolated(LogEntry entry) {
        return wasLost(entry.host(), entry.eventTime() + PARTITION_SLACK_MILLIS)
                || wasLost(entry.host(), entry.eventTime() - PARTITION_SLACK_MILLIS);
    }

    /**
     * Returns whether the latest relevant event up to the given time says that the host was lost. Relevant are the
     * host's own reports of its isolation, the start of its agent, and the other hosts' reports of its loss or return.
     * A loss that was reported from the minority is ignored, because the reporter may have been the isolated one.
     */
    private boolean wasLost(String host, long time) {
        return entries.stream()
                .filter(entry -> entry.eventTime() <= time)
                .filter(entry -> entry.host().equals(host)
                        ? entry.event().isAboutLossOf(host) || entry.event().kind() == Event.Kind.AGENT_STARTED
                        : entry.event().isAboutLossOf(host)
                                && entry.event().phase() != LocalEvent.Phase.START_IN_MINORITY)
                .max(Comparator.comparingLong(LogEntry::eventTime))
                .filter(latest -> latest.event().kind() == Event.Kind.HOST_LOST)
                .isPresent();
    }

    private void processOneOff(LogEntry entry) {
        LocalEvent event = entry.event();
        UnaryOperator<Description> amend = UnaryOperator.identity();
        // For a failover, this is how long the VIP had no owner. It is zero for all other events.
        Duration failover = event.clientWait();
        switch (event.kind()) {
            case NOTICE, CLUSTER_RESTART -> {
                boolean isFirstCopy = noticeKeys.add(event.key());
                if (!isFirstCopy) {
                    return;
                }
            }
            case ACTED -> {
                if (event.isOutcome() && !noticeKeys.add(event.key())) {
                    return;
                }
            }
            case AGENT_STOPPED -> runningAgents.remove(entry.host());
            case AGENT_STARTED -> {
                if (!resumesProblems(entry.host(), entry.runId(), entry.eventTime())) {
                    // A new tracker knows nothing of the earlier problems, and will never report their end.
                    openProblems.values().forEach(open -> open.observers().remove(entry.host()));
                    openProblems.values().removeIf(open -> open.observers().isEmpty());
                }
                // If the host is still in the set, its previous run recorded no stop.
                boolean stoppedCleanly = runningAgents.add(entry.host());
                if (!stoppedCleanly) {
                    uncleanStarts.put(entry.host(), entry);
                    amend = text -> text.and("Its previous run ended uncleanly, as in a power failure or a crash.");
                }
                // After a crash or a reboot (BOOT), the host can no longer confirm that a problem had no gap.
                if (!stoppedCleanly || event.phase() == LocalEvent.Phase.BOOT) {
                    openProblems
                            .values()
                            .forEach(open -> open.continuousObservers().remove(entry.host()));
                }
            }
            case VIP_MOVED -> {
                if (isOtherSideOfLastMove(entry)) {
                    return;
                }
                lastMoves.put(event.key(), entry);
                if (event.isFailover() && wasIsolated(entry)) {
                    amend = text -> Description.of(
                            text.subject(), entry.host() + " claimed " + text.subject() + " while it was isolated");
                    failover = Duration.ZERO;
                }
            }
            default -> {}
        }
        addItem(entry, amend, failover);
    }

    /** Returns whether the entry repeats the last move, because both the old and the new MASTER have recorded it. */
    private boolean isOtherSideOfLastMove(LogEntry entry) {
        LogEntry last = lastMoves.get(entry.event().key());
        // The old MASTER records a move with the phase YIELD, and the new one with ONE_OFF. Two entries with the same
        // phase are therefore separate moves.
        return last != null
                && last.event().phase() != entry.event().phase()
                && !last.host().equals(entry.host())
                && Math.abs(last.eventTime() - entry.eventTime()) < SAME_MOVE_MILLIS;
    }

    private void processStart(LogEntry entry) {
        LocalEvent event = entry.event();
        // From an isolated host everything looks broken, so only its report of the isolation itself is shown.
        if (event.phase() == LocalEvent.Phase.START_IN_MINORITY
                && !event.isAboutLossOf(entry.host())
                && wasIsolated(entry)) {
            return;
        }
        Occurrence open = openProblems.computeIfAbsent(
                event.key(), _ -> new Occurrence(entry, new HashSet<>(), new HashSet<>(), new HashSet<>()));
        if (Math.abs(entry.eventTime() - open.start().eventTime()) <= PARTITION_SLACK_MILLIS) {
            open.continuousObservers().add(entry.host());
        }
        // A host reports a second start when the problem has become worse.
        boolean isWorse = !open.observers().add(entry.host());
        if ((open.start().equals(entry) || isWorse) && open.titles().add(titleOf(entry))) {
            addItem(entry, UnaryOperator.identity(), Duration.ZERO);
        }
    }

    /** Adds the end of a problem to the history. Its start may come from a host with a different wall clock. */
    private void processEnd(LogEntry end) {
        Occurrence open = openProblems.get(end.event().key());
        if (open == null || !open.observers().contains(end.host())) {
            // No start is waiting for this end: it was evicted, closed by another host, or never shown.
            return;
        }
        openProblems.remove(end.event().key());
        String title = switch (end.event().kind()) {
            // Only the absence of a host is timed, because its heartbeats show when that began. Other problems are
            // noticed late, for example because Docker takes a minute to report the tasks of a lost node.
            case HOST_BACK ->
                titleOf(end)
                        + TextFormat.prefixIfPresent(
                                " after ", findDuration(open, end).map(TextFormat::duration));
            case QUORUM_BACK -> titleOf(end);
            default -> "Resolved: " + titleOf(end);
        };
        addItem(end, text -> Description.of(text.subject(), title), Duration.ZERO);
    }

    /** Returns how long a host was unreachable, if another host has observed that without a gap. */
    private Optional<Duration> findDuration(Occurrence open, LogEntry end) {
        Duration duration = Duration.between(wallTimeOf(open.start()), wallTimeOf(end));
        long logicalMillis = end.eventTime() - open.start().eventTime();
        boolean clocksAgree =
                duration.isPositive() && Math.abs(logicalMillis - duration.toMillis()) <= CLOCK_TOLERANCE_MILLIS;
        boolean wasWatched = end.event().phase() != LocalEvent.Phase.END_UNTIMED
                && !open.continuousObservers().isEmpty();
        return Optional.of(duration).filter(_ -> clocksAgree && wasWatched);
    }

    private static String titleOf(LogEntry entry) {
        return entry.event().describe().map(Description::title).orElse("");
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
