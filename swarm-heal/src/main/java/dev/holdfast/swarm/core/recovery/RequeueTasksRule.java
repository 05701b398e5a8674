package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Makes Swarm replace {@linkplain PendingTasks#isStranded stranded} tasks, which its scheduler has left pending
 * although a node is available.
 *
 * <p>The rule adds a constraint that every node meets, and later removes it again. If only the constraints of a service
 * change, Swarm replaces the tasks that have no node, but leaves running tasks alone ({@code IsTaskDirty} in SwarmKit).
 */
public final class RequeueTasksRule implements Rule {

    @Override
    public Plan decide(World world) {
        Workload workload = world.workload().orElse(null);
        if (workload == null) {
            return Plan.nothingToDo();
        }
        List<Plan.Act> actions = new ArrayList<>();
        for (SwarmService service : workload.services()) {
            if (service.template().constraints().contains(SwarmService.REQUEUE_CONSTRAINT)) {
                actions.add(new Plan.Act(
                        new Operation.Requeue(service.id(), false),
                        Reason.TASKS_REQUEUED,
                        RequiredPolicy.ANY,
                        service.name()));
            } else if (workload.hasPendingTask(service) && needsRequeue(service, workload.tasksOf(service), world)) {
                actions.add(new Plan.Act(
                        new Operation.Requeue(service.id(), true),
                        Reason.TASK_STUCK_PENDING,
                        RequiredPolicy.AT_LEAST_MANUAL,
                        service.name()));
            }
        }
        // Put refused actions and constraint removals, which have a grace period, last so that they do not hold up
        // other services.
        actions.sort(Comparator.comparing(
                        (Plan.Act act) -> DataSafety.checkAction(act, world).orElse(act) instanceof Plan.Refuse)
                .thenComparing(act -> act.reason() == Reason.TASKS_REQUEUED));
        return Rule.firstWithinLimit(actions, world);
    }

    private static boolean needsRequeue(SwarmService service, List<SwarmTask> tasks, World world) {
        // Any change to the service resumes a paused rolling update, which would replace the running tasks too.
        boolean mayResumeUpdate = service.updating() && tasks.stream().anyMatch(SwarmTask::isRunning);
        return !mayResumeUpdate && PendingTasks.isStranded(service, tasks, world);
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        return NodeLookup.yieldToLeader(Timing.STEP, world)
                .plus(action.reason() == Reason.TASKS_REQUEUED ? Timing.SCHEDULING : Duration.ZERO);
    }
}
