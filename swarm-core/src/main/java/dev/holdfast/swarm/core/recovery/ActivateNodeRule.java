package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.NodeTimers;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Makes a node active again that Holdfast has paused or drained. Once the node is ready, the rule waits, each time
 * with a timeout, for a restart of its Docker that is due, and for the end of its old tasks. A new task would share
 * their volumes, and their shutdown would remove its overlay network.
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
        for (SwarmNode node : NodeReturn.heldBack(world)) {
            Optional<Plan> wait = findReasonToWait(node, workload, world);
            if (wait.isPresent()) {
                planWithoutAction = wait.get();
            } else {
                actions.add(new Plan.Act(
                        new Operation.Activate(node.id()), Reason.OLD_TASKS_ENDED, RequiredPolicy.ANY, node.name()));
            }
        }
        return actions.isEmpty() ? planWithoutAction : Rule.firstWithinLimit(actions, world);
    }

    private static Optional<Plan> findReasonToWait(SwarmNode node, Workload workload, World world) {
        Timestamp since = NodeReturn.unchangedSince(node, world);
        BiFunction<Reason, Duration, Plan.Wait> wait =
                (reason, limit) -> new Plan.Wait(reason, node.name(), since.plus(limit));
        return Stream.of(
                        wait.apply(Reason.RECOVERING, awaitsHeal(node, world) ? Timing.STEP : Duration.ZERO),
                        wait.apply(Reason.OLD_TASKS_RUN, oldTasksTimeout(node, workload, world)),
                        wait.apply(Reason.OVERLAY_SPLIT, awaitsRestart(node, world) ? Timing.STEP : Duration.ZERO),
                        wait.apply(Reason.HEARTBEAT_UNCERTAIN, heartbeatTimeout(node, world)))
                .filter(each -> world.now().isBefore(each.until()))
                .findFirst()
                .map(Plan.class::cast);
    }

    /** Returns whether the node was drained or paused for the restart of Docker on this host, which is still to come. */
    private static boolean awaitsHeal(SwarmNode node, World world) {
        return Recovery.of(world)
                .filter(recovery -> world.isOwnNode(node.id())
                        ? node.isDrainedByHoldfast() && recovery.phase() != Recovery.Phase.ACTIVATE
                        : !node.isDrainedByHoldfast() && Recovery.isInProgress(world))
                .isPresent();
    }

    /** Only the node's own agent can restart its Docker. In a container, that agent is away during the restart. */
    private static boolean awaitsRestart(SwarmNode node, World world) {
        boolean hasAgent = NodeReturn.findReport(node, world)
                        .filter(report -> report.healing().policy().repairsAutomatically())
                        .isPresent()
                || NodeReturn.findAgent(node, world)
                        .flatMap(agent -> agent.report().healing().intent())
                        .equals(Optional.of(Action.RESTART_DOCKER));
        return hasAgent && NodeReturn.awaitingGossip(world).contains(node.id());
    }

    /** A node that was paused while it was listed as ready may have missed its heartbeats already. */
    private static Duration heartbeatTimeout(SwarmNode node, World world) {
        if (NodeReturn.runsRemovedManager(node, world)) {
            return Timing.STEP;
        }
        NodeTimers timers = world.transientState().nodeTimers();
        if (node.isDrained() || PauseNodeRule.findWriters(node, world).isEmpty()) {
            return Duration.ZERO;
        }
        if (NodeReturn.hasJustFallenSilent(node, world)) {
            return Timing.WRITER_STOP;
        }
        if (node.isOutsideRaft()) {
            // Its removed manager may just have stopped.
            return Timing.STEP;
        }
        return timers.stateSince(node).isBefore(timers.unchangedSince(node)) ? Timing.HEARTBEAT_TIMEOUT : Duration.ZERO;
    }

    /** Returns whether old tasks still run on the node, or its agent has yet to report whether they do. */
    static boolean mayRunOldTasks(SwarmNode node, Workload workload, World world) {
        // An agent lists its tasks only after it has noticed that its old leader is gone, and not while Docker hangs.
        boolean taskListPending = NodeReturn.findReport(node, world)
                .filter(report -> node.isDrained()
                        && report.containers().runningServices().isEmpty())
                .filter(report ->
                        !report.swarm().leaderId().equals(world.docker().lastLeaderId()))
                .isPresent();
        return taskListPending || !findOldServices(node, workload, world).isEmpty();
    }

    private static Set<String> findOldServices(SwarmNode node, Workload workload, World world) {
        // Only the node's agent knows the tasks of an overruled leader, and those that Swarm has forgotten after a day.
        Set<String> serviceIds =
                new HashSet<>(NodeReturn.findLocalServices(node, world).orElse(Set.of()));
        NodeReturn.keptTasks(node, workload).map(SwarmTask::serviceId).forEach(serviceIds::remove);
        workload.tasks().stream()
                .filter(task -> task.isOn(node.id()) && task.mayRun() && (node.isDrained() || !task.isWanted()))
                .forEach(task -> serviceIds.add(task.serviceId()));
        return serviceIds;
    }

    /** Returns how long to wait at most for the node's old tasks. */
    private static Duration oldTasksTimeout(SwarmNode node, Workload workload, World world) {
        Optional<Set<String>> local = NodeReturn.findLocalServices(node, world);
        if (!mayRunOldTasks(node, workload, world)) {
            boolean forgotten = !node.isDrained() && workload.tasks().stream().noneMatch(task -> task.isOn(node.id()));
            boolean reportIsDue = node.isDrained()
                    && world.transientState().startedAt().isYoungerThan(SwarmSnapshot.MAX_AGE, world.now());
            return local.isEmpty() && (forgotten || reportIsDue) ? Timing.TASK_STOP : Duration.ZERO;
        }
        Set<String> writers = findOldServices(node, workload, world);
        // The leader may list a task as running for good, although its container is gone.
        local.ifPresent(writers::retainAll);
        // A service that is not listed counts: it was removed, and a new one may use its volumes.
        world.persistentState().taskMap().services().stream()
                .map(TaskMap.Service::spec)
                .filter(spec -> !spec.localData())
                .forEach(spec -> writers.remove(spec.id()));
        return writers.isEmpty() ? Timing.TASK_STOP : Timing.WRITER_STOP;
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        if (NodeReturn.heldBack(world).isEmpty()) {
            return List.of();
        }
        return List.of(
                new PollRequest(new Query.ListServices(), Timing.POLL_FAST),
                new PollRequest(new Query.ListGossipPeers(), Timing.POLL_FAST));
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        // The leader's agent may have a reason to wait that this host does not see.
        return NodeReturn.yieldToLeader(Timing.STEP, world);
    }
}
