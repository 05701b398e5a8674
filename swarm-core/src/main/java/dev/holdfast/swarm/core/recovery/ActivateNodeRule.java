package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Makes a node active again that Holdfast drained or paused during the {@link Recovery} from a force. Once the node is
 * ready, the rule waits for two things, each with a timeout: a planned restart of Docker on the node, and the end of
 * the node's old tasks.
 *
 * <p>A host that was only cut off from the network still runs its old tasks. A new task would share their
 * volumes, and their shutdown would remove the new task's overlay network. Every manager applies this rule,
 * because the host that drained the node may be gone.
 */
public final class ActivateNodeRule implements Rule {

    @Override
    public Plan decide(World world) {
        Workload workload = world.workload().orElse(null);
        if (workload == null) {
            return Plan.nothingToDo();
        }
        Plan planWithoutAction = Plan.nothingToDo();
        List<Plan.Act> actions = new ArrayList<>();
        for (SwarmNode node : readyCordonedNodes(world)) {
            Optional<Plan> wait = findReasonToWait(node, workload, world);
            if (wait.isPresent()) {
                planWithoutAction = wait.get();
            } else {
                actions.add(new Plan.Act(new Operation.Activate(node.id()), Reason.OLD_TASKS_ENDED, node.name()));
            }
        }
        // This host's own drains come first, because they have no grace period.
        actions.sort(Comparator.comparing(action -> gracePeriod(action, world)));
        return actions.isEmpty() ? planWithoutAction : Rule.firstWithinLimit(actions, world);
    }

    private static Optional<Plan> findReasonToWait(SwarmNode node, Workload workload, World world) {
        Timestamp readySince = world.transientState().nodeTimers().healthSince(node);
        Timestamp drainedAt = Recovery.findOwnDrainTime(node.id(), world).orElse(readySince);
        Timestamp waitingSince = Timestamp.later(readySince, drainedAt);

        Timestamp restartDeadline = waitingSince.plus(Timing.STEP);
        if (awaitsRestart(node, world) && world.now().isBefore(restartDeadline)) {
            return Optional.of(new Plan.Wait(Reason.RECOVERING, node.name(), restartDeadline));
        }

        Timestamp tasksDeadline = waitingSince.plus(oldTasksTimeout(node, workload, world));
        if (!world.isOwnNode(node.id())) {
            // A newly started agent has not yet received the task list from the node's own agent.
            Timestamp reportsDueAt = world.transientState().startedAt().plus(SwarmSnapshot.MAX_AGE);
            tasksDeadline = Timestamp.later(tasksDeadline, reportsDueAt);
        }
        if (world.now().isBefore(tasksDeadline)) {
            return Optional.of(new Plan.Wait(Reason.OLD_TASKS_RUN, node.name(), tasksDeadline));
        }
        return Optional.empty();
    }

    private static List<SwarmNode> readyCordonedNodes(World world) {
        return world.nodes().stream()
                .filter(node -> node.isCordoned() && node.isReady())
                .toList();
    }

    /** Returns whether the node was drained or paused for a restart of Docker that has not happened yet. */
    private static boolean awaitsRestart(SwarmNode node, World world) {
        if (!node.isDrainedByHoldfast()) {
            return Recovery.isInProgress(world);
        }
        if (!world.isOwnNode(node.id())) {
            return DrainRequests.awaitsRestart(node, world);
        }
        return Recovery.of(world).stream().anyMatch(recovery -> recovery.phase() != Recovery.Phase.ACTIVATE);
    }

    /** Returns whether tasks still run on a drained node, or its agent has yet to report whether they do. */
    static boolean mayRunOldTasks(SwarmNode node, Workload workload, World world) {
        // An agent lists its tasks only after it has noticed that its old leader is gone, and not while Docker hangs.
        boolean taskListPending = reportsFrom(node, world).stream()
                .filter(report -> report.containers().runningServices().isEmpty())
                .anyMatch(report ->
                        !report.swarm().leaderId().equals(world.docker().lastLeaderId()));
        return taskListPending || !findRunningServices(node, workload, world).isEmpty();
    }

    private static Set<String> findRunningServices(SwarmNode node, Workload workload, World world) {
        Set<String> serviceIds = workload.tasks().stream()
                .filter(task -> task.isOn(node.id()) && (node.isDrained() || !task.isWanted()))
                .filter(task -> task.state() == TaskState.RUNNING || task.state() == TaskState.STARTING)
                .map(SwarmTask::serviceId)
                .collect(Collectors.toCollection(HashSet::new));
        // The leader does not know the tasks that a leader on the other side of a partition started on the node. Only
        // the node's agent reports those.
        for (AgentReport report : reportsFrom(node, world)) {
            report.containers().runningServices().ifPresent(serviceIds::addAll);
        }
        if (world.isOwnNode(node.id())
                && node.isDrained()
                && Recovery.findOwnDrainTime(node.id(), world).isEmpty()) {
            serviceIds.addAll(TaskContainer.serviceIds(world.containers()));
        }
        return serviceIds;
    }

    private static List<AgentReport> reportsFrom(SwarmNode node, World world) {
        return world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                // An agent also lists the tasks that a paused node is meant to keep.
                .filter(report -> report.isFromNode(node.id()) && node.isDrained())
                .toList();
    }

    /** Returns how long to wait at most for the old tasks of a drained node. */
    private static Duration oldTasksTimeout(SwarmNode node, Workload workload, World world) {
        if (!mayRunOldTasks(node, workload, world)) {
            return Duration.ZERO;
        }
        Set<String> runningServices = findRunningServices(node, workload, world);
        if (world.isOwnNode(node.id())) {
            // For this node, the local containers are more current than the leader's task list.
            world.successfulResult(new Query.ListTaskContainers())
                    .ifPresent(containers -> runningServices.retainAll(TaskContainer.serviceIds(containers)));
        }
        boolean writesLocalData = workload.services().stream()
                .anyMatch(service -> service.localData() && runningServices.contains(service.id()));
        return writesLocalData ? Timing.WRITER_STOP : Timing.TASK_STOP;
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        if (readyCordonedNodes(world).isEmpty()) {
            return List.of();
        }
        return List.of(new PollRequest(new Query.ListServices(), Timing.POLL_FAST));
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        // Only the host that drained knows whether a restart is still pending, and it waits this long for one.
        return Recovery.findOwnDrainTime(action.subject(), world).isPresent() ? Duration.ZERO : Timing.STEP;
    }
}
