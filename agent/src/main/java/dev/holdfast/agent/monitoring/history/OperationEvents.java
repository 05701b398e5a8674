package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.RecoveryLosses;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.recovery.RecoveryProgress;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.actions.DisplayNames;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Turns the repairs in the self-healing journal into history events, each only once. The journal is the persistent
 * record of the operations that self-healing has run on this host, and {@link World#history()} holds its entries. Not
 * thread-safe.
 */
final class OperationEvents {
    /** Older operations are ignored: their events may have been evicted from the log, and would be recorded again. */
    static final Duration MAX_OPERATION_AGE = Duration.ofHours(1);

    /** A recovery that has no outcome after this time is recorded as not completed. */
    private static final Duration MAX_RECOVERY_TIME = Duration.ofMinutes(15);

    /** Pins that appear within this time after a forced recovery are attributed to the pin watchdog. */
    private static final Duration WATCHDOG_TIME = Duration.ofMinutes(5);

    /**
     * How long after the agent's start to wait for the result of an interrupted operation. Docker's state usually
     * reveals it within this time.
     */
    private static final Duration SETTLE_TIME = Duration.ofMinutes(1);

    private static final String LIST_KEPT_VOLUMES =
            "Find the old volumes with sudo docker ps -a -f label=" + ServiceGateway.KEPT_LABEL + ".";

    /** The event keys that the previous call has handled. After a restart, only the log prevents duplicates. */
    private Set<String> recordedOperationKeys = Set.of();

    private final OutcomeEvents outcomes = new OutcomeEvents();

    /**
     * Returns events for the new operations in the self-healing journal, including one that a crash has interrupted.
     */
    List<LocalEvent> collectNew(String self, Round round, Timeline timeline) {
        World world = round.world();
        List<LocalEvent> events = new ArrayList<>();
        Set<String> recentKeys = new HashSet<>();
        for (ActionHistory.Entry entry : world.history().entries()) {
            boolean ranRecently = entry.wasExecuted() && entry.endedAt().isYoungerThan(MAX_OPERATION_AGE, world.now());
            boolean resultMayBecomeKnown = entry.result() == Result.UNKNOWN
                    && world.transientState().startedAt().isYoungerThan(SETTLE_TIME, world.now());
            if (!ranRecently || resultMayBecomeKnown) {
                continue;
            }
            String key = entry.action().label() + "/" + Long.toHexString(entry.id());
            recentKeys.add(key);
            if (isNew(key, timeline)) {
                events.addAll(toEvents(entry, key, self, world));
            }
            if (entry.action() == Action.FORCE) {
                for (LocalEvent outcome :
                        findOutcome(entry, key, self, round, timeline).stream().toList()) {
                    recentKeys.add(outcome.key());
                    if (isNew(outcome.key(), timeline)) {
                        events.add(outcome);
                    }
                }
            }
            for (Operation.ServicePin pin : findWatchdogPins(entry, world)) {
                String pinKey = key + "/" + pin.serviceId();
                recentKeys.add(pinKey);
                if (isNew(pinKey, timeline)) {
                    Description text = Description.of(
                                    self, self + " temporarily pinned " + describePins(List.of(pin), " to "))
                            .because(Reason.PIN_NEEDED.text());
                    Duration age = world.now().since(entry.endedAt());
                    events.add(new LocalEvent(LocalEvent.Phase.ONE_OFF, Event.Kind.ACTED, pinKey, text, age));
                }
            }
        }
        for (LocalEvent outcome : outcomes.collect(self, world)) {
            recentKeys.add(outcome.key());
            if (isNew(outcome.key(), timeline)) {
                events.add(outcome);
            }
        }
        recordedOperationKeys = recentKeys;
        return events;
    }

    private static List<LocalEvent> toEvents(ActionHistory.Entry entry, String key, String self, World world) {
        Event.Kind kind = entry.action() == Action.FORCE ? Event.Kind.FORCED : Event.Kind.ACTED;
        Duration age = world.now().since(entry.startedAt());
        LocalEvent event = new LocalEvent(LocalEvent.Phase.ONE_OFF, kind, key, describeEntry(self, entry, world), age);
        if (entry.operation() instanceof Operation.Force force && force.hasUnnamedVolumes()) {
            String owners = force.emptiedServices()
                    .map(names -> Excerpt.join(", ", names))
                    .orElse("its tasks");
            return List.of(
                    event,
                    volumesEvent(
                            self + " kept the old anonymous volumes of " + owners + " in stopped containers",
                            key,
                            self,
                            age));
        }
        List<String> deleted = findDeletedContainers(entry);
        if (!deleted.isEmpty()) {
            return List.of(
                    event,
                    volumesEvent(
                            "Restarting Docker on " + self + " deleted " + describeDeleted(deleted), key, self, age));
        }
        return List.of(event);
    }

    private static LocalEvent volumesEvent(String title, String key, String self, Duration age) {
        Description text = Description.of(self, title)
                .and(LIST_KEPT_VOLUMES + " The label's value is the command that deletes them.");
        return new LocalEvent(LocalEvent.Phase.ONE_OFF, Event.Kind.ACTED, key + "/volumes", text, age);
    }

    private static List<String> findDeletedContainers(ActionHistory.Entry entry) {
        return entry.mayHaveSucceeded() && entry.operation() instanceof Operation.RestartDocker restart
                ? RecoveryLosses.deletedByRestart(restart.containers())
                : List.of();
    }

    private static String describeDeleted(List<String> containers) {
        return "the --rm " + (containers.size() == 1 ? "container " : "containers ") + Excerpt.join(", ", containers);
    }

    /** Adds the services and containers that the recovery has separated from their anonymous volumes. */
    private static Description withLosses(Description recovery, ActionHistory.Entry force, World world) {
        List<String> services =
                ((Operation.Force) force.operation()).emptiedServices().orElse(List.of());
        List<String> containers = world.history().after(force).entries().stream()
                .flatMap(step -> findDeletedContainers(step).stream())
                .distinct()
                .toList();
        Description text = recovery;
        if (!services.isEmpty()) {
            text = text.and(Excerpt.join(", ", services) + " restarted with empty anonymous volumes.");
        }
        if (!containers.isEmpty()) {
            text = text.and("Restarting Docker deleted " + describeDeleted(containers) + ".");
        }
        return services.isEmpty() && containers.isEmpty() ? text : text.and(LIST_KEPT_VOLUMES);
    }

    /**
     * Returns how the recovery that began with the journal entry {@code force} has ended, or empty while it is in
     * progress. A recovery that has stopped may still complete later, and then gets a second event.
     */
    private static Optional<LocalEvent> findOutcome(
            ActionHistory.Entry force, String forceKey, String self, Round round, Timeline timeline) {
        World world = round.world();
        boolean isLatest = world.history().lastExecuted(Action.FORCE).equals(Optional.of(force));
        Optional<RecoveryProgress> progress = isLatest ? round.recovery() : Optional.empty();
        String completedKey = forceKey + "/completed";
        if (progress.isPresent() && progress.get().phase() == Recovery.Phase.DONE) {
            boolean restartDeferred = progress.get().skipped().contains(Recovery.Phase.RESTART);
            Description text = Description.of(
                            self,
                            self + " recovered the Swarm in "
                                    + TextFormat.duration(world.now().since(force.startedAt())))
                    .and("It forced a new cluster, which restarted the tasks on " + self + ".");
            text = withLosses(text, force, world);
            return Optional.of(new LocalEvent(
                    LocalEvent.Phase.ONE_OFF,
                    Event.Kind.RECOVERED,
                    completedKey,
                    restartDeferred
                            ? text.and("Holdfast will restart Docker once it can do so without losing the quorum.")
                            : text,
                    Duration.ZERO));
        }
        boolean hasLeft =
                world.history().after(force).lastExecuted(Action.LEAVE).isPresent();
        if (isRecorded(completedKey, timeline) || (hasLeft && force.succeeded())) {
            return Optional.empty();
        }
        Timestamp end = force.failed() ? force.endedAt() : world.now();
        String result;
        if (force.failed()) {
            result = "failed after ";
        } else if (progress.filter(RecoveryProgress::isIncomplete).isPresent()) {
            result = "stopped before it was complete, after ";
        } else if (force.result() == Result.INCOMPLETE
                || !isLatest
                || force.endedAt().hasReachedAge(MAX_RECOVERY_TIME, world.now())) {
            result = "had not completed after ";
        } else {
            return Optional.empty();
        }
        String title = "The recovery on " + self + " " + result + TextFormat.duration(end.since(force.startedAt()));
        return Optional.of(new LocalEvent(
                LocalEvent.Phase.ONE_OFF,
                Event.Kind.RECOVERY_FAILED,
                forceKey + "/failed",
                Description.of(self, title),
                world.now().since(end)));
    }

    private boolean isNew(String key, Timeline timeline) {
        return !recordedOperationKeys.contains(key) && !isRecorded(key, timeline);
    }

    private static boolean isRecorded(String key, Timeline timeline) {
        return timeline.entries().stream().anyMatch(entry -> entry.event().key().equals(key));
    }

    /**
     * Returns the pins that the watchdog has added after a forced recovery. The watchdog is a separate process that
     * adds the pins even if the agent dies. It writes no journal, so its pins are inferred: they were planned and
     * exist, although the agent has not added them.
     */
    private static List<Operation.ServicePin> findWatchdogPins(ActionHistory.Entry entry, World world) {
        boolean isRecent = entry.endedAt().isYoungerThan(WATCHDOG_TIME, world.now());
        if (!isRecent || !(entry.operation() instanceof Operation.Force force)) {
            return List.of();
        }
        return force.pins().stream()
                .filter(pin -> world.persistentState()
                        .taskMap()
                        .findService(pin.service())
                        .map(TaskMap.Service::spec)
                        .filter(spec -> spec.id().equals(pin.serviceId()) && spec.isPinned())
                        .isPresent())
                .filter(pin -> !wasAddedByAgent(pin, world.history().after(entry)))
                .toList();
    }

    private static boolean wasAddedByAgent(Operation.ServicePin pin, ActionHistory history) {
        return history.entries().stream()
                .anyMatch(entry -> entry.result() != Result.FAILURE
                        && entry.operation() instanceof Operation.Pin operation
                        && operation.pins().contains(pin));
    }

    /** Returns the history's sentence for a journal entry, or empty if the history should not show the entry. */
    private static Optional<Description> describeEntry(String self, ActionHistory.Entry entry, World world) {
        Optional<String> description = describeOperation(entry.operation(), world);
        // Failures in the later steps of a repair are not recorded, because the step is retried immediately. A
        // persistent failure is reported as a blocked repair.
        boolean willBeRetried =
                entry.result() == Result.FAILURE && entry.action().step() == Action.Step.CONTINUES;
        if (description.isEmpty() || willBeRetried) {
            return Optional.empty();
        }
        Description text = Description.of(self, self + " " + description.get());
        return Optional.of(
                switch (entry.result()) {
                    case FAILURE ->
                        Description.of(self, "The " + entry.action().label() + " operation failed on " + self)
                                .and("Error: " + entry.message() + ".");
                    case INCOMPLETE -> text.and("The agent stopped before the operation had completed.");
                    case UNKNOWN -> text.and("The agent stopped during the operation, so the result is unknown.");
                    default ->
                        isHoldForRecovery(entry)
                                ? text.and("This keeps new tasks from starting until the old ones have stopped.")
                                : text.because(describeReason(entry.act()));
                });
    }

    /** Names both owners of a duplicate address, because an operator may have to check them for misplaced data. */
    private static String describeReason(Plan.Act act) {
        return act.reason() == Reason.DUPLICATE_ADDRESS
                ? act.explanation()
                : act.reason().text();
    }

    /** All steps of a recovery share one reason, which explains the restart of Docker but not a pause or a drain. */
    private static boolean isHoldForRecovery(ActionHistory.Entry entry) {
        return entry.act().reason() == Reason.RECOVERING
                && (entry.action() == Action.DRAIN || entry.action() == Action.PAUSE);
    }

    /** Returns a verb phrase for the operation, or empty for a minor step. */
    private static Optional<String> describeOperation(Operation operation, World world) {
        String subject = DisplayNames.ofSubject(operation, world);
        return switch (operation) {
            case Operation.Force _ -> Optional.of("forced a new cluster");
            case Operation.RestartDocker _ -> Optional.of("restarted Docker");
            case Operation.StopContainer _ -> Optional.of("stopped the container " + subject);
            case Operation.StartContainer _ -> Optional.of("started the container " + subject);
            case Operation.StartService _ -> Optional.of("restarted the service " + subject);
            // A requeue adds a constraint and then removes it again. Only the first of the two operations is shown.
            case Operation.Requeue requeue ->
                Optional.of("made Swarm reschedule " + subject).filter(_ -> requeue.add());
            case Operation.RemoveLink _ -> Optional.of("removed the network interface " + subject);
            case Operation.Reconnect _ -> Optional.of("reset its connection to " + subject);
            case Operation.Leave _ -> Optional.of("left the Swarm");
            case Operation.Join _ -> Optional.of("joined the Swarm");
            case Operation.Demote _ -> Optional.of("demoted " + subject);
            case Operation.Remove _ -> Optional.of("removed the node " + subject);
            case Operation.Pin pin -> Optional.of("temporarily pinned " + describePins(pin.pins(), " to "));
            case Operation.Unpin unpin -> Optional.of("unpinned " + describePins(unpin.pins(), " from "));
            case Operation.Drain _, Operation.Pause _ ->
                Optional.of((operation instanceof Operation.Drain ? "drained " : "paused ")
                        + (operation.nodeIds().size() == 1 ? "the node " : "the nodes ")
                        + TextFormat.joinWithAnd(DisplayNames.ofNodes(operation, world)));
            case Operation.Activate _ -> Optional.of("reactivated the node " + subject);
            case Operation.Snapshot _,
                    Operation.ClearAttachment _,
                    Operation.AbortJoin _,
                    Operation.Label _,
                    Operation.Attach _,
                    Operation.EndRejoin _ -> Optional.empty();
        };
    }

    private static String describePins(List<Operation.ServicePin> pins, String preposition) {
        return Excerpt.join(
                ", ",
                pins.stream()
                        .map(pin -> pin.service() + preposition + pin.host())
                        .toList());
    }
}
