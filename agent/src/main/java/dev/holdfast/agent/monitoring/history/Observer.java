package dev.holdfast.agent.monitoring.history;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Compares each {@link HostSnapshot} with the event log and returns the events that are new: problems that have
 * started or ended, and operations that the healer has run. Problem changes are debounced. Because the
 * comparison is with the log, a restarted agent records nothing twice. This class does no I/O.
 */
final class Observer {
    /** Grace period after a restart, before open problems count as resolved. */
    private static final Duration RESTART_GRACE = Duration.ofSeconds(90);

    /** Older operations are ignored, because their entries may have been evicted from the log. */
    private static final Duration MAX_OPERATION_AGE = Duration.ofHours(1);

    private final Moment started;
    private final Set<String> keysRecordedInThisRun = new HashSet<>();
    private Map<PendingChange, Moment> pendingSince = Map.of();
    private Set<String> recordedOperationKeys = Set.of();

    /** Identifies a change that is being debounced. A {@code hidden} change has no text for the history. */
    private record PendingChange(Fact.Step step, String key, boolean hidden) {}

    Observer(Moment started) {
        this.started = started;
    }

    /** Returns the events that the snapshot shows and that the timeline does not have yet. */
    List<Fact> look(HostSnapshot snapshot, Timeline timeline) {
        List<Fact> events = new ArrayList<>();
        Map<PendingChange, Moment> stillPending = new HashMap<>();
        Map<String, Note> openProblems = timeline.openOn(snapshot.self());
        keysRecordedInThisRun.retainAll(openProblems.keySet());
        for (ProblemDetector.Change change :
                ProblemDetector.changes(snapshot.withoutNewcomers(timeline), openProblems)) {
            Fact event = change.fact();
            PendingChange id =
                    new PendingChange(event.step(), event.key(), event.text().isEmpty());
            Moment since = pendingSince.getOrDefault(id, snapshot.now());
            if (since.isWithin(change.hold(), snapshot.now()) || mayBeFoundAgain(change, snapshot.now())) {
                stillPending.put(id, since);
            } else {
                events.add(event.age().isZero() ? event.olderBy(snapshot.now().since(since)) : event);
                keysRecordedInThisRun.add(event.key());
            }
        }
        pendingSince = stillPending;
        snapshot.world().ifPresent(world -> events.addAll(findNewOperations(snapshot, world, timeline)));
        return events;
    }

    /**
     * Returns whether a problem of the previous run may seem resolved only because this run has not detected it yet.
     */
    private boolean mayBeFoundAgain(ProblemDetector.Change change, Moment now) {
        return change.fact().step() == Fact.Step.ENDS
                && !change.hold().isZero()
                && !keysRecordedInThisRun.contains(change.fact().key())
                && started.isWithin(RESTART_GRACE, now);
    }

    /** Returns events for the new operations in the heal journal, including one that a crash has interrupted. */
    private List<Fact> findNewOperations(HostSnapshot snapshot, World world, Timeline timeline) {
        List<Fact> events = new ArrayList<>();
        Set<String> recentKeys = new HashSet<>();
        for (History.Entry entry : world.history().entries()) {
            if (!entry.wasMade() || !entry.ended().isWithin(MAX_OPERATION_AGE, snapshot.now())) {
                continue;
            }
            String key = entry.action().label() + "/" + Long.toHexString(entry.id());
            recentKeys.add(key);
            if (isNew(key, timeline)) {
                events.addAll(toEvents(entry, key, snapshot, world));
            }
            for (Call.Tie pin : findWatchdogPins(entry, world)) {
                String pinKey = key + "/" + pin.serviceId();
                recentKeys.add(pinKey);
                if (isNew(pinKey, timeline)) {
                    String text = snapshot.self() + " pins " + Call.Tie.text(List.of(pin)) + ": "
                            + Reason.KEEP_WITH_DATA.text();
                    Duration age = snapshot.now().since(entry.ended());
                    events.add(new Fact(Fact.Step.HAPPENS, Event.Kind.ACTED, pinKey, text, age));
                }
            }
        }
        recordedOperationKeys = recentKeys;
        return events;
    }

    private static List<Fact> toEvents(History.Entry entry, String key, HostSnapshot snapshot, World world) {
        Event.Kind kind = entry.action() == Action.FORCE ? Event.Kind.FORCED : Event.Kind.ACTED;
        Duration age = snapshot.now().since(entry.begun());
        Fact event = new Fact(Fact.Step.HAPPENS, kind, key, describeEntry(snapshot.self(), entry, world), age);
        if (entry.call() instanceof Call.Force force && force.hasUnnamedVolumes()) {
            String text = snapshot.self()
                    + " keeps its tasks' old unnamed volumes in stopped containers. List them with docker ps -a -f label="
                    + ServiceGateway.KEPT_LABEL + "; that label has the command that deletes them";
            return List.of(event, new Fact(Fact.Step.HAPPENS, Event.Kind.ACTED, key + "/volumes", text, age));
        }
        return List.of(event);
    }

    private boolean isNew(String key, Timeline timeline) {
        return !recordedOperationKeys.contains(key)
                && timeline.notes().stream()
                        .noneMatch(entry -> entry.fact().key().equals(key));
    }

    /**
     * Returns the pins (placement constraints that keep a service on its data's node) that the watchdog process has
     * added after a forced new cluster. The watchdog writes no journal, so these are the planned pins that exist
     * although the agent has not added them.
     */
    private static List<Call.Tie> findWatchdogPins(History.Entry entry, World world) {
        if (!(entry.call() instanceof Call.Force force)
                || !entry.ended().isWithin(AlertHistory.AFTER_FORCE, world.now())) {
            return List.of();
        }
        return force.pins().stream()
                .filter(pin -> findService(pin.serviceId(), world)
                        .filter(SwarmService::isPinned)
                        .isPresent())
                .filter(pin -> !wasAddedByAgent(pin, world.history().after(entry)))
                .toList();
    }

    private static boolean wasAddedByAgent(Call.Tie pin, History history) {
        return history.entries().stream()
                .anyMatch(entry -> entry.result() != Result.FAILURE
                        && entry.call() instanceof Call.Pin operation
                        && operation.ties().contains(pin));
    }

    private static Optional<SwarmService> findService(String id, World world) {
        return world.memory().tasks().services().stream()
                .map(TaskMap.Service::spec)
                .filter(spec -> spec.id().equals(id))
                .findFirst();
    }

    private static String containerName(String id, World world) {
        return world.history().of(Action.RESTART_ENGINE).reversed().stream()
                .flatMap(entry -> ((Call.RestartEngine) entry.call()).containers().stream())
                .filter(container -> container.id().equals(id))
                .map(StandaloneContainer::name)
                .findFirst()
                .orElse("%.12s".formatted(id));
    }

    /** Returns the history's sentence for a journal entry. An empty text hides the event. */
    private static String describeEntry(String self, History.Entry entry, World world) {
        String description = describeOperation(entry.call(), world);
        // The final steps of a repair are retried at once, and a lasting failure is reported as a refusal.
        if (description.isEmpty()
                || (entry.result() == Result.FAILURE && entry.action().step() == Action.Step.FINISHES)) {
            return "";
        }
        return self + " " + description
                + switch (entry.result()) {
                    case FAILURE -> ", but the call fails: " + entry.answer();
                    case UNKNOWN -> "; the agent ends before it learns the result";
                    default -> ": " + entry.act().reason().text();
                };
    }

    private static String describeOperation(Call operation, World world) {
        String subject = operation.subject();
        String node = world.memory().tasks().host(subject);
        return switch (operation) {
            case Call.Force force ->
                "forces a new cluster, which restarts its tasks"
                        + (force.pins().isEmpty() ? "" : " and needs pins for " + Call.Tie.text(force.pins()));
            case Call.RestartEngine _ -> "restarts Docker";
            case Call.StopContainer _ -> "stops the container " + containerName(subject, world);
            case Call.StartContainer _ -> "starts the container " + containerName(subject, world);
            case Call.StartService _ ->
                "starts the service "
                        + findService(subject, world).map(SwarmService::name).orElse(subject);
            case Call.RemoveLink _ -> "removes the link " + subject;
            case Call.Reconnect _ -> "resets its connection to " + subject;
            case Call.Leave _ -> "leaves the Swarm";
            case Call.Join _ -> "joins the Swarm";
            case Call.Demote _ -> "demotes " + node;
            case Call.Remove _ -> "removes the node " + node;
            case Call.Pin pin -> "pins " + Call.Tie.text(pin.ties());
            case Call.Unpin unpin -> "unpins " + Call.Tie.text(unpin.ties());
            case Call.Drain drain ->
                drain.nodeIds().stream()
                        .map(world.memory().tasks()::host)
                        .collect(Collectors.joining(", ", "drains ", ""));
            case Call.Activate _ -> "makes the node " + node + " active again";
            case Call.Snapshot _, Call.AbortJoin _, Call.Label _, Call.Attach _, Call.EndRejoin _ -> "";
        };
    }
}
