package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.data.DataRisk;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Pauses an absent node that may still run tasks with local data. Once Swarm has given a node up, it no longer waits
 * for the end of its tasks ({@code Supervisor.Restart} in SwarmKit). When the node returns, their replacements would
 * start beside them, on the same volumes. {@link ActivateNodeRule} ends the pause.
 *
 * <p>A node can return in the same second in which it is given up, so the rule acts earlier if it can.
 */
public final class PauseNodeRule implements Rule {

    @Override
    public Plan decide(World world) {
        List<SwarmNode> nodes = world.nodes().stream()
                .filter(node -> findReason(node, world).isPresent())
                .toList();
        if (nodes.isEmpty()) {
            return Plan.nothingToDo();
        }
        return new Plan.Act(
                new Operation.Pause(nodes.stream().map(SwarmNode::id).toList()),
                findReason(nodes.getFirst(), world).orElseThrow(),
                RequiredPolicy.AT_LEAST_MANUAL,
                Excerpt.join(", ", nodes.stream().map(SwarmNode::name).toList()));
    }

    private static Optional<Reason> findReason(SwarmNode node, World world) {
        if (!node.isActive() || node.isCordoned()) {
            return Optional.empty();
        }
        if (node.state() == NodeState.DOWN) {
            return Optional.of(Reason.NODE_ABSENT).filter(_ -> isUnguarded(node, world));
        }
        if (mayBeGivenUp(node, world) && hasTiedData(node, world)) {
            return Optional.of(Reason.NODE_ABSENT);
        }
        if (node.isReady() && NodeReturn.runsRemovedManager(node, world) && hasTiedData(node, world)) {
            return Optional.of(Reason.HEARTBEAT_UNCERTAIN);
        }
        return Optional.of(Reason.TASK_EVICTED).filter(_ -> runsEvictedWriter(node, world));
    }

    /**
     * Swarm does not wait for the end of an evicted task either. A node fails its constraints for some seconds if a label is
     * removed and added again, or if a new leader takes a twice-forwarded session for the forwarder's own, and renames its node.
     */
    private static boolean runsEvictedWriter(SwarmNode node, World world) {
        Instant earliest = world.now().wall().minus(Timing.WRITER_STOP);
        return world.workload().stream()
                .anyMatch(workload -> workload.tasks().stream()
                        .filter(task -> task.isEvicted() && task.isOn(node.id()) && task.hasFailedSince(earliest))
                        .map(SwarmTask::serviceId)
                        .filter(id -> NodeReturn.findLocalServices(node, world)
                                .orElse(Set.of())
                                .contains(id))
                        .filter(id -> workload.tasks().stream()
                                .noneMatch(
                                        task -> task.serviceId().equals(id) && task.isOn(node.id()) && task.mayRun()))
                        .anyMatch(id -> world.persistentState().taskMap().services().stream()
                                .map(TaskMap.Service::spec)
                                .anyMatch(spec -> spec.id().equals(id) && spec.localData())));
    }

    private static boolean mayBeGivenUp(SwarmNode node, World world) {
        if (!node.isReady()) {
            // Unlike the node timers, the task map outlasts a poll that fails.
            return Optional.ofNullable(world.persistentState().taskMap().nodes().get(node.id()))
                    .flatMap(TaskMap.Node::downSince)
                    .filter(since ->
                            since.plus(Timing.REGISTRATION).isBefore(world.now().wall()))
                    .isPresent();
        }

        // On a follower, the silent host may be the leader. A request would then block, and could delay a force.
        // The leader tries even if it has lost its quorum. Swarm has one write under way at a time, so it then can't
        // log the node as down, which the next leader would commit just as the node returns.
        return world.docker().snapshot().orElseThrow().selfIsLeader() && NodeReturn.hasJustFallenSilent(node, world);
    }

    /** An untied service gains nothing from an early pause. After a quick reboot, that would even move it from its data. */
    private static boolean hasTiedData(SwarmNode node, World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        List<String> untied = DataRisk.findAll(taskMap).stream()
                .filter(risk -> risk.mayMove(taskMap))
                .map(risk -> risk.spec().name())
                .toList();
        return !untied.containsAll(findWriters(node, world));
    }

    /** Returns whether the node takes new tasks, and may run one with local data. */
    public static boolean isUnguarded(SwarmNode node, World world) {
        return node.isActive()
                && !node.isCordoned()
                && !findWriters(node, world).isEmpty();
    }

    /** Returns the names of the services with local data that may have a running container on the node. */
    public static List<String> findWriters(SwarmNode node, World world) {
        Set<String> listed = world.workload().stream()
                .flatMap(workload -> workload.tasks().stream())
                .filter(task -> task.isOn(node.id()) && task.mayRun())
                .map(SwarmTask::serviceId)
                .collect(Collectors.toSet());
        // Right after an election, only the task map is at hand.
        return world.persistentState().taskMap().services().stream()
                .filter(service -> listed.contains(service.spec().id())
                        || service.runningOn().contains(node.id()))
                .map(TaskMap.Service::spec)
                .filter(SwarmService::localData)
                .map(SwarmService::name)
                .toList();
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        return NodeReturn.yieldToLeader(Timing.POLL_NORMAL, world);
    }
}
