package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Restarts the services whose tasks Holdfast stopped while it healed the Swarm, and that Swarm does not replace
 * because of their restart policy. {@link StoppedTasks} finds these tasks.
 */
public final class StartServiceRule implements Rule {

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
            boolean startDue = stoppedBy.entrySet().stream()
                    .filter(stop -> tasks.contains(stop.getKey()) && !mayLackDatabase(stop.getKey(), workload))
                    .anyMatch(stop -> Recovery.isStartDue(service, stop.getValue(), world));
            if (startDue && StoppedTasks.mayStart(service, tasks, stoppedBy.keySet())) {
                actions.add(new Plan.Act(
                        new Operation.StartService(service.id()), Reason.STOPPED_BY_FORCE, service.name()));
            }
        }

        // A start that would be refused must not hold up the other services.
        actions.sort(
                Comparator.comparing(act -> DataSafety.checkAction(act, world).orElse(act) instanceof Plan.Refuse));
        return Rule.firstWithinLimit(actions, world);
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
}
