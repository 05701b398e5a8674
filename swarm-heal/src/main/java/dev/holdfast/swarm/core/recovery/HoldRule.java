package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.HoldReason;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes each node's availability match its {@linkplain NodeHolds holds}. No other rule pauses, drains or activates a
 * node.
 *
 * <p>A node is paused or drained as soon as one hold asks for that, and activated once it has no hold left. A drain is
 * never turned back into a pause, and an availability that an operator has chosen is never changed. Every manager
 * applies this rule, but the followers give the leader's agent time to act first.
 *
 * <p>A node is <em>cordoned</em> while Holdfast, as opposed to an operator, has paused or drained it.
 * {@link SwarmNode#isActive} reflects only the operator's choice, so a cordoned node can also be active.
 */
public final class HoldRule implements Rule {

    @Override
    public Plan decide(World world) {
        Map<SwarmNode, List<Hold>> holds = new LinkedHashMap<>();
        // This node is drained first. Otherwise Swarm would move the tasks of the other drained nodes to it.
        world.nodes().stream()
                .sorted(Comparator.comparing(node -> !world.isOwnNode(node.id())))
                .forEach(node -> holds.put(node, NodeHolds.of(node, world)));

        List<Plan.Act> changes = new ArrayList<>();
        for (HoldReason reason : HoldReason.values()) {
            planHold(reason, Availability.DRAIN, holds, world).ifPresent(changes::add);
            planHold(reason, Availability.PAUSE, holds, world).ifPresent(changes::add);
        }
        holds.forEach((node, nodeHolds) -> {
            // Without the task list, some holds cannot be computed, so it is not safe to activate a node.
            if (node.isCordoned() && nodeHolds.isEmpty() && world.workload().isPresent()) {
                changes.add(new Plan.Act(
                        new Operation.Activate(node.id()), Reason.HOLDS_ENDED, RequiredPolicy.ANY, node.name()));
            }
        });
        if (changes.isEmpty()) {
            return findRefusal(holds, world).or(() -> findWait(holds, world)).orElseGet(Plan::nothingToDo);
        }
        // Prefer the change that can run soonest, so that a blocked or delayed change does not hold up the others.
        return changes.stream()
                .filter(change -> !isBlocked(change, world))
                .min(Comparator.comparing(change -> gracePeriod(change, world)))
                .orElse(changes.getFirst());
    }

    /** Returns one action for all nodes that still need the given availability for the given reason. */
    private static Optional<Plan.Act> planHold(
            HoldReason reason, Availability availability, Map<SwarmNode, List<Hold>> holds, World world) {
        List<SwarmNode> nodes = new ArrayList<>();
        holds.forEach((node, nodeHolds) -> nodeHolds.stream()
                .filter(hold -> hold.reason() == reason && hold.availability() == availability)
                .filter(hold -> !hold.isInEffectOn(node)
                        && findObstacle(hold, node, world).isEmpty())
                .forEach(_ -> nodes.add(node)));
        if (nodes.isEmpty()) {
            return Optional.empty();
        }
        List<String> ids = nodes.stream().map(SwarmNode::id).toList();
        Operation operation = availability == Availability.DRAIN
                ? new Operation.Drain(ids, findStoppedTasks(reason, nodes, world))
                : new Operation.Pause(ids);
        String names = Excerpt.join(", ", nodes.stream().map(SwarmNode::name).toList());
        return Optional.of(new Plan.Act(operation, reason.reason(), requiredPolicy(reason), names));
    }

    /** Returns the policy that a hold requires. A recovery that has begun must finish under any policy. */
    private static RequiredPolicy requiredPolicy(HoldReason reason) {
        return reason == HoldReason.RECOVERING ? RequiredPolicy.ANY : RequiredPolicy.AT_LEAST_MANUAL;
    }

    /** Returns the ids of the tasks that a drain stops, so that their services can be started again afterwards. */
    private static Set<String> findStoppedTasks(HoldReason reason, List<SwarmNode> nodes, World world) {
        if (reason == HoldReason.RECOVERING) {
            // The services may not have been listed since the forced recovery.
            return StoppedTasks.localTaskIds(world);
        }
        return nodes.stream()
                .flatMap(node -> runningTasks(node, world))
                .map(SwarmTask::id)
                .collect(Collectors.toSet());
    }

    private static Stream<SwarmTask> runningTasks(SwarmNode node, World world) {
        return world.workload().stream()
                .flatMap(workload -> workload.tasks().stream())
                .filter(task -> task.isRunning() && task.isOn(node.id()));
    }

    /**
     * Returns the reason why a drain would do more harm than good, if there is one. The drain of a recovery is always
     * allowed, because the tasks on those nodes have already been stopped or lost.
     */
    private static Optional<String> findObstacle(Hold hold, SwarmNode node, World world) {
        if (hold.availability() != Availability.DRAIN || hold.reason() == HoldReason.RECOVERING) {
            return Optional.empty();
        }
        if (!node.isActive()) {
            return Optional.of("an operator has paused the node, so it would not start any new tasks");
        }
        // The Gate's policy check would also stop this drain, but would not tell the operator how to end the pause.
        if (hold.reason() == HoldReason.OLD_TASKS_RUNNING && !world.policy().repairsAutomatically()) {
            return Optional.of("the " + world.policy().label() + " policy does not allow Holdfast to stop tasks");
        }
        if (hold.reason() == HoldReason.RESTART_NEEDED
                && Recovery.countDrainsForRestart(node, world) >= Recovery.MAX_ATTEMPTS) {
            return Optional.of(Recovery.MAX_ATTEMPTS + " earlier drains did not fix the problem");
        }
        Set<String> runningServices =
                runningTasks(node, world).map(SwarmTask::serviceId).collect(Collectors.toSet());
        return world.workload().stream()
                .flatMap(workload -> workload.services().stream())
                .filter(service -> service.oneShot() && runningServices.contains(service.id()))
                .map(service -> "a drain would permanently stop " + service.name() + ", whose restart policy is none")
                .findFirst()
                // A drain stops the same tasks as leaving the Swarm would, so the same data safety check applies.
                .or(() -> DataSafety.checkLeave(world, node.id())
                        .filter(Plan.Refuse.class::isInstance)
                        .map(Plan::explanation));
    }

    /**
     * Returns whether the {@linkplain dev.holdfast.swarm.core.gate.Gate gate} (the safety checks that every action must
     * pass) would hold the change back because of the policy, a rate limit or a risk to data.
     */
    private static boolean isBlocked(Plan.Act change, World world) {
        // The result is the change itself, an action that first adds the pins that it needs, or a refusal.
        Plan next = DataSafety.checkAction(change, world).orElse(change);
        return !change.requiredPolicy().isMetBy(world.policy())
                || world.isRateLimited(change.operation())
                || !(next instanceof Plan.Act act)
                || world.isRateLimited(act.operation());
    }

    /**
     * Returns a refusal if a node needs a drain that Holdfast must leave to the operator. To avoid duplicates, a
     * follower reports it only if the leader's agent is absent.
     */
    private static Optional<Plan> findRefusal(Map<SwarmNode, List<Hold>> holds, World world) {
        return holds.entrySet().stream()
                .flatMap(node -> node.getValue().stream()
                        .filter(hold -> !hold.isInEffectOn(node.getKey()) && !NodeLookup.isRemoteLeaderReporting(world))
                        .flatMap(hold -> findObstacle(hold, node.getKey(), world).stream()
                                .map(obstacle -> obstacle + "; " + describeManualRepair(hold, node.getKey()))))
                .findFirst()
                .map(detail -> new Plan.Refuse(Reason.CANNOT_DRAIN, detail));
    }

    private static String describeManualRepair(Hold hold, SwarmNode node) {
        return hold.reason() == HoldReason.RESTART_NEEDED
                ? "run sudo systemctl restart docker on " + node.name()
                        + ", which is isolated from the overlay networks"
                : node.name()
                        + " stays paused until you use docker stop on that host to stop the container of the global service"
                        + " that was updated during the pause";
    }

    /** Returns a plan that explains why a ready node is still cordoned, based on the hold with the latest deadline. */
    private static Optional<Plan> findWait(Map<SwarmNode, List<Hold>> holds, World world) {
        return holds.entrySet().stream()
                .filter(node -> node.getKey().isCordoned() && node.getKey().isReady())
                .flatMap(node -> node.getValue().stream()
                        .map(hold -> new Plan.Wait(
                                hold.reason().reason(),
                                node.getKey().name(),
                                hold.deadline().orElse(world.now()))))
                .max(Comparator.comparing(Plan.Wait::until))
                .map(Plan.class::cast);
    }

    /**
     * {@inheritDoc}
     *
     * <p>Background polling already keeps the {@linkplain NodeHolds#pollRequests inputs of all holds} up to date. The
     * queries that this method returns are repeated right before the next change, which delays that change. A pause
     * must take effect before Swarm reschedules tasks, so outside of a recovery it requests no queries.
     */
    @Override
    public List<PollRequest> pollRequests(World world) {
        List<PollRequest> forActivation = NodeHolds.pollRequestsForActivation(world);
        boolean mayNeedQueries = !forActivation.isEmpty() || Recovery.of(world).isPresent();
        if (!mayNeedQueries || !(decide(world) instanceof Plan.Act change)) {
            return List.of();
        }
        if (change.reason() == Reason.RECOVERING) {
            return List.of(new PollRequest(new Query.InspectDaemon(), Timing.POLL_URGENT));
        }
        return change.action() == Action.PAUSE ? List.of() : forActivation;
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        if (action.reason() == Reason.RECOVERING) {
            return Duration.ZERO;
        }
        return switch (action.operation()) {
            case Operation.Pause _ -> NodeLookup.yieldToLeader(Timing.POLL_NORMAL, world);
            case Operation.Drain _ -> NodeLookup.yieldToLeader(Timing.TASK_LIST_LAG, world);
            // An activation waits longest, because the leader's agent may know of a hold that this host does not see.
            default ->
                mayMissRestartHold(action.subject(), world)
                        ? Timing.STEP
                        : NodeLookup.yieldToLeader(Timing.STEP, world);
        };
    }

    /**
     * Returns whether this follower receives no reports from the agent of a drained node. That agent may have asked for
     * the drain in order to restart Docker, in which case the follower is unaware of its {@link RestartHold}.
     */
    private static boolean mayMissRestartHold(String nodeId, World world) {
        SwarmNode node = world.node(nodeId).orElseThrow();
        return node.isDrainedByHoldfast()
                && !world.isOwnNode(nodeId)
                && !world.docker().snapshot().orElseThrow().selfIsLeader()
                && !world.peers().channelDisabled()
                && NodeLookup.currentReport(node, world).isEmpty();
    }
}
