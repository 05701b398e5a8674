package dev.holdfast.agent.monitoring.history;

import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.KnownPeers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Compares each {@link HostSnapshot} with the event log, and returns the events that the log lacks:
 * <ol>
 * <li>{@link ProblemDetector} lists the problems that have started or ended. Such a change is <em>pending</em>
 * until every snapshot has shown it for its debounce time, and then becomes an event.
 * <li>{@link OperationEvents} adds the repairs that the healer has run.
 * </ol>
 *
 * <p>The caller must write the events to the log before the next call. Because the comparison is with the log, a
 * restarted agent records nothing twice. This class does no I/O and is not thread-safe.
 */
final class EventDetector {
    /** Grace period after a restart, before open problems count as resolved. */
    private static final Duration RESTART_GRACE = Duration.ofSeconds(90);

    private final Timestamp started;
    private final OperationEvents operations = new OperationEvents();

    /** The keys of the open problems that this agent process has recorded, rather than one before a restart. */
    private final Set<String> keysRecordedInThisRun = new HashSet<>();

    /** When each pending change first appeared. A change that one snapshot lacks starts over. */
    private Map<PendingChange, Timestamp> pendingSince = Map.of();

    /** Identifies a change that is being debounced. A {@code hidden} change has no text for the history. */
    private record PendingChange(LocalEvent.Phase phase, String key, boolean hidden) {}

    EventDetector(Timestamp started) {
        this.started = started;
    }

    /** Returns the events that the snapshot shows and that the timeline does not have yet. */
    List<LocalEvent> detect(HostSnapshot snapshot, Timeline timeline) {
        List<LocalEvent> events = new ArrayList<>();
        Map<PendingChange, Timestamp> stillPending = new HashMap<>();
        Map<String, LogEntry> openProblems = timeline.openProblemsOn(snapshot.self());
        keysRecordedInThisRun.retainAll(openProblems.keySet());
        HostSnapshot known = snapshot.withoutUnstartedMembers(timeline);
        // After a boot the network may be late, which makes everything look broken from here.
        boolean awaitsFirstContact = !known.members().isEmpty()
                && known.hosts().all().isEmpty()
                && started.isYoungerThan(KnownPeers.FIRST_CONTACT_TIMEOUT, snapshot.now());
        List<ProblemDetector.Change> changes = ProblemDetector.findChanges(known, openProblems);
        for (ProblemDetector.Change change : changes) {
            LocalEvent event = change.event();
            PendingChange id = new PendingChange(event.phase(), event.key(), event.isHidden());
            Timestamp since = pendingSince.getOrDefault(id, snapshot.now());
            boolean debouncing = since.isYoungerThan(change.debounce(), snapshot.now())
                    || (awaitsFirstContact && change.debounce().isPositive());
            if (debouncing || mayBeFoundAgain(change, snapshot.now())) {
                stillPending.put(id, since);
            } else {
                // An event that has not been backdated to its cause is dated to its first detection.
                boolean alreadyBackdated = !event.age().isZero();
                events.add(
                        alreadyBackdated
                                ? event
                                : event.backdatedBy(snapshot.now().since(since)));
                keysRecordedInThisRun.add(event.key());
            }
        }
        pendingSince = stillPending;
        snapshot.world().ifPresent(world -> events.addAll(operations.collectNew(snapshot, world, timeline)));
        return events;
    }

    /**
     * Returns whether the change is an end that a restart may have faked. A restarted agent has no findings until
     * its checks have run again, so the problems from before the restart seem to be over.
     */
    private boolean mayBeFoundAgain(ProblemDetector.Change change, Timestamp now) {
        boolean isEnd = change.event().phase() == LocalEvent.Phase.END;
        // An end without a debounce rests on positive evidence, such as a report from the host that was lost.
        boolean isProven = change.debounce().isZero();
        boolean predatesRestart = !keysRecordedInThisRun.contains(change.event().key());
        boolean justRestarted = started.isYoungerThan(RESTART_GRACE, now);
        return isEnd && !isProven && predatesRestart && justRestarted;
    }
}
