package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/**
 * Restarts services whose tasks Holdfast stopped during a recovery, if their restart policy keeps Swarm from
 * replacing those tasks. {@link StoppedTasks} finds them.
 *
 * <p>The rule also restarts a service whose DNS name no longer resolves to any of its tasks (an <em>unbound</em>
 * service), which has been observed after a restart of Docker.
 */
public final class StartServiceRule implements Rule {

    @Override
    public Plan decide(World world) {
        Workload workload = world.workload().orElse(null);
        if (workload == null) {
            return Plan.nothingToDo();
        }
        Map<SwarmTask, ActionHistory.Entry> stoppedBy = StoppedTasks.findUnreplaced(world, workload.tasks());
        List<SwarmService> unbound = findUnbound(world);
        if (stoppedBy.isEmpty() && unbound.isEmpty()) {
            return Plan.nothingToDo();
        }
        if (Recovery.isInProgress(world)) {
            // The recovery may still drain this node or restart Docker, which would stop the service again.
            return new Plan.Wait(Reason.STALE_EVIDENCE, "the recovery is still in progress", world.now());
        }
        List<Plan.Act> actions = new ArrayList<>();
        for (SwarmService service : workload.services()) {
            List<SwarmTask> tasks = workload.tasksOf(service);
            boolean startDue = tasks.stream()
                    .filter(task -> stoppedBy.containsKey(task) && !mayBeMissingDependency(task, workload))
                    .map(stoppedBy::get)
                    .anyMatch(stop -> Recovery.isStartDue(service, stop, world));
            if (startDue && StoppedTasks.mayStart(service, tasks, stoppedBy.keySet())) {
                actions.add(new Plan.Act(
                        new Operation.StartService(service.id()),
                        Reason.STOPPED_BY_FORCE,
                        RequiredPolicy.ANY,
                        service.name()));
            } else if (unbound.contains(service) && !service.updating()) {
                actions.add(new Plan.Act(
                        new Operation.StartService(service.id()),
                        Reason.SERVICE_DNS_LOST,
                        RequiredPolicy.AT_LEAST_MANUAL,
                        service.name()));
            }
        }

        // A start that would be refused must not hold up the other services.
        actions.sort(
                Comparator.comparing(act -> DataSafety.checkAction(act, world).orElse(act) instanceof Plan.Refuse));
        return Rule.firstWithinLimit(actions, world);
    }

    /**
     * Returns the running services whose DNS name does not resolve to any task. Jobs are excluded, because no client
     * connects to them.
     */
    public static List<SwarmService> findUnbound(World world) {
        // Despite its name, this query also checks the DNS names of the services.
        List<String> names = world.result(new Query.CheckStandaloneContainers()).orElse(List.of()).stream()
                .filter(check -> check.kind() == CheckResult.Kind.SERVICE_NAME)
                .flatMap(check -> check.service().stream())
                .toList();
        return world.workload().stream()
                .flatMap(workload -> workload.services().stream())
                .filter(service -> names.contains(service.name()))
                .filter(service -> service.wantsTasks()
                        && !service.oneShot()
                        && !service.template().periodic())
                .toList();
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        return findUnbound(world).isEmpty()
                ? List.of()
                : List.of(new PollRequest(new Query.CheckStandaloneContainers(), Timing.POLL_SLOW));
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        return action.reason() == Reason.SERVICE_DNS_LOST
                ? NodeLookup.yieldToLeader(Timing.TASK_STOP, world)
                : Duration.ZERO;
    }

    /**
     * Returns whether the task failed by itself while a stateful service, such as its database, is not running yet.
     * Starting the task now would probably just make it fail again.
     */
    private static boolean mayBeMissingDependency(SwarmTask task, Workload workload) {
        if (task.state() != TaskState.FAILED || task.hasLostContainer()) {
            return false;
        }
        return workload.services().stream()
                .filter(SwarmService::localData)
                .map(workload::tasksOf)
                .flatMap(List::stream)
                .anyMatch(other -> other.desiredState() == TaskState.RUNNING && !other.isRunning());
    }
}
