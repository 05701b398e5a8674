package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Restarts the services whose tasks Holdfast stopped while it healed the Swarm, and that Swarm does not replace
 * because of their restart policy. {@link StoppedTasks} finds these tasks.
 */
public final class StartServiceRule implements Rule {

    private static final int MAX_ATTEMPTS = 3;
    private static final Duration FAST_POLL_INTERVAL = Duration.ofSeconds(5);
    private static final Duration IDLE_POLL_INTERVAL = Duration.ofMinutes(1);
    /** Time for a successful start to show in the task list. */
    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

    @Override
    public Plan decide(World world) {
        Workload workload = world.workload().orElse(null);
        if (workload == null) {
            return Plan.nothingToDo();
        }
        Map<SwarmTask, ActionHistory.Entry> stoppedBy = StoppedTasks.findUnreplaced(world, workload.tasks());
        if (stoppedBy.isEmpty()) {
            return Plan.nothingToDo();
        }
        if (Recovery.isInProgress(world)) {
            // The recovery may still drain this node or restart Docker, which would stop the service again.
            return new Plan.Wait(Reason.STALE_EVIDENCE, "the heal has not ended", world.now());
        }
        var tasksOf = SwarmTask.byService(workload.tasks());
        List<Plan.Act> actions = new ArrayList<>();
        for (SwarmService service : workload.services()) {
            List<SwarmTask> tasks = tasksOf.apply(service);
            boolean startDue = tasks.stream()
                    .filter(task -> stoppedBy.containsKey(task) && !mayLackDatabase(task, workload))
                    .map(stoppedBy::get)
                    .anyMatch(stop -> stop != null && isStartDue(service, stop, world));
            if (startDue && StoppedTasks.mayStart(service, tasks, stoppedBy.keySet())) {
                actions.add(new Plan.Act(
                        new Operation.StartService(service.id()), Reason.STOPPED_BY_FORCE, service.name()));
            }
        }
        if (actions.isEmpty()) {
            return Plan.nothingToDo();
        }
        // A start that would be refused must not hold up the other services.
        return actions.stream()
                .filter(action -> !wouldBeRefused(action, world))
                .findFirst()
                .orElse(actions.getFirst());
    }

    /** Returns whether the task failed by itself, and might do so again because a service with data has yet to start. */
    private static boolean mayLackDatabase(SwarmTask task, Workload workload) {
        if (task.state() != TaskState.FAILED || task.hasLostContainer()) {
            return false;
        }
        return workload.services().stream()
                .filter(SwarmService::localData)
                .map(SwarmTask.byService(workload.tasks()))
                .flatMap(List::stream)
                .anyMatch(other -> other.desiredState() == TaskState.RUNNING && !other.isRunning());
    }

    private static boolean wouldBeRefused(Plan.Act action, World world) {
        return world.isRateLimited(action.operation())
                || DataSafety.checkAction(action, world)
                        .filter(Plan.Refuse.class::isInstance)
                        .isPresent();
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        if (!world.hasLeader()) {
            return List.of();
        }
        boolean actedRecently = world.history().hasChangedSince(world.now().minus(IDLE_POLL_INTERVAL));
        return List.of(
                new PollRequest(new Query.ListServices(), actedRecently ? FAST_POLL_INTERVAL : IDLE_POLL_INTERVAL));
    }

    /** Returns whether a first start or a retry is due since the journal entry that stopped the service. */
    private static boolean isStartDue(SwarmService service, ActionHistory.Entry stop, World world) {
        List<ActionHistory.Entry> attempts = world.history().after(stop).executed(Action.START_SERVICE).stream()
                .filter(entry -> entry.operation().subject().equals(service.id()))
                .toList();
        if (attempts.isEmpty()) {
            return true;
        }

        long completedAttempts = attempts.stream()
                .filter(entry -> entry.succeeded() || entry.failed())
                .count();
        boolean justAttempted = attempts.getLast().endedAt().isYoungerThan(RETRY_DELAY, world.now());
        return completedAttempts < MAX_ATTEMPTS && !service.updating() && !justAttempted;
    }
}
