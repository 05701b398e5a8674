package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Makes a node that Holdfast drained during a {@link Recovery} active again, once the node is ready and its old
 * tasks have ended.
 *
 * <p>A host that was only cut off from the network still runs its old tasks. A new task would share their
 * volumes, and their shutdown would remove the new task's overlay network. Every manager applies this rule,
 * because the host that drained the node may be gone.
 */
final class ActivateNodeRule implements Rule {
    /** Timeout for old tasks, because Docker may never report the end of a task. */
    private static final Duration MAX_WAIT_FOR_TASKS = Duration.ofSeconds(30);

    /** Longer timeout for old tasks that write to local data. */
    private static final Duration MAX_WAIT_FOR_WRITERS = Duration.ofMinutes(5);
    /** Timeout for a pending restart of Docker on the node, so that the node does not stay drained forever. */
    private static final Duration MAX_WAIT_FOR_RESTART = Duration.ofSeconds(90);
    /** Delay before this host ends another host's drain. Only that host knows whether a restart is still pending. */
    private static final Duration FOREIGN_DRAIN_GRACE = Duration.ofMinutes(1);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    @Override
    public Plan decide(World world) {
        Workload workload = world.workload().orElse(null);
        Plan waiting = Plan.nothingToDo();
        if (workload == null) {
            return waiting;
        }
        List<Plan.Act> actions = new ArrayList<>();
        for (SwarmNode node : readyDrainedNodes(world)) {
            Optional<Timestamp> drainedAt = findOwnDrainTime(node.id(), world);
            Timestamp readySince = world.transientState().nodeTimers().healthSince(node);
            Timestamp since = Timestamp.later(readySince, drainedAt.orElse(readySince));
            Timestamp tasksDeadline = since.plus(oldTasksTimeout(node, workload, world));
            if (!node.id().equals(world.nodeId())) {
                // A newly started agent has not yet received the task list from the node's own agent.
                tasksDeadline = Timestamp.later(
                        tasksDeadline, world.transientState().startedAt().plus(SwarmSnapshot.MAX_AGE));
            }
            if (awaitsRestart(node, world) && since.isWithin(MAX_WAIT_FOR_RESTART, world.now())) {
                waiting = new Plan.Wait(Reason.RECOVERING, node.name(), since.plus(MAX_WAIT_FOR_RESTART));
            } else if (world.now().isBefore(tasksDeadline)) {
                waiting = new Plan.Wait(Reason.OLD_TASKS_RUN, node.name(), tasksDeadline);
            } else {
                Plan.Act activate =
                        new Plan.Act(new Operation.Activate(node.id()), Reason.OLD_TASKS_ENDED, node.name());
                // This host's own drains come first, because they have no grace period.
                if (drainedAt.isPresent()) {
                    actions.addFirst(activate);
                } else {
                    actions.addLast(activate);
                }
            }
        }
        return actions.isEmpty() ? waiting : Rule.firstWithinLimit(actions, world);
    }

    private static List<SwarmNode> readyDrainedNodes(World world) {
        return world.nodes().stream()
                .filter(node -> node.isDrainedByHoldfast() && node.isReady())
                .toList();
    }

    /** Returns when this host drained the node, or empty if the current drain was made by another host. */
    private static Optional<Timestamp> findOwnDrainTime(String nodeId, World world) {
        Timestamp polledAt = world.docker().lastPoll().orElseThrow().requestedAt();
        for (ActionHistory.Entry entry : world.history().entries().reversed()) {
            boolean activatedBeforePoll = entry.result() == Result.SUCCESS
                    && entry.operation().equals(new Operation.Activate(nodeId))
                    && !polledAt.isBefore(entry.endedAt());
            if (activatedBeforePoll) {
                return Optional.empty();
            }
            if (entry.wasExecuted()
                    && entry.operation() instanceof Operation.Drain drain
                    && drain.nodeIds().contains(nodeId)) {
                return Optional.of(entry.endedAt());
            }
        }
        return Optional.empty();
    }

    private static boolean awaitsRestart(SwarmNode node, World world) {
        if (!node.id().equals(world.nodeId())) {
            return RejoinGossipRule.awaitsRestart(node, world);
        }
        return Recovery.of(world)
                .filter(recovery -> recovery.phase() != Recovery.Phase.ACTIVATE)
                .isPresent();
    }

    /** Returns how long to wait at most for the tasks that still run on a drained node, or zero if none runs. */
    static Duration oldTasksTimeout(SwarmNode node, Workload workload, World world) {
        Set<String> runningServices = workload.tasks().stream()
                .filter(task -> task.nodeId().equals(node.id())
                        && (task.state() == TaskState.RUNNING || task.state() == TaskState.STARTING))
                .map(SwarmTask::serviceId)
                .collect(Collectors.toCollection(HashSet::new));
        // The leader does not know the tasks that a leader on the other side of a partition started on the node. Only
        // the node's agent reports those.
        boolean taskListPending = false;
        for (AgentReport report : world.peerReports(KnownPeers.PRESENCE_TIMEOUT)) {
            if (!report.nodeId().equals(node.id())) {
                continue;
            }
            Optional<Set<String>> reportedServices = report.containers().runningServices();
            if (reportedServices.isPresent()) {
                runningServices.addAll(reportedServices.get());
            } else if (followsOtherLeader(report, world)) {
                // The agent lists its tasks only after it has noticed that its old leader is gone.
                taskListPending = true;
            }
        }
        if (runningServices.isEmpty() && !taskListPending) {
            return Duration.ZERO;
        }
        if (node.id().equals(world.nodeId())) {
            // For this node, the local containers are more current than the leader's task list.
            world.successfulResult(new Query.ListTaskContainers())
                    .map(TaskContainer::serviceIds)
                    .ifPresent(runningServices::retainAll);
        }
        boolean writesLocalData = workload.services().stream()
                .anyMatch(service -> service.localData() && runningServices.contains(service.id()));
        return writesLocalData ? MAX_WAIT_FOR_WRITERS : MAX_WAIT_FOR_TASKS;
    }

    private static boolean followsOtherLeader(AgentReport report, World world) {
        Optional<String> ownLeaderId = world.docker().lastLeaderId();
        return report.seesLeader() && !report.swarm().leaderId().equals(ownLeaderId);
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        if (readyDrainedNodes(world).isEmpty()) {
            return List.of();
        }
        return List.of(new PollRequest(new Query.ListServices(), POLL_INTERVAL));
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        return findOwnDrainTime(action.subject(), world).isPresent() ? Duration.ZERO : FOREIGN_DRAIN_GRACE;
    }
}
