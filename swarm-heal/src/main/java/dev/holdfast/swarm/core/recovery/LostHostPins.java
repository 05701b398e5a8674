package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.DataRisk;
import dev.holdfast.swarm.core.data.PinCandidate;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Operation.ServicePin;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.services.DataNodes;
import dev.holdfast.swarm.core.world.services.ServiceHomes;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the stateful services that must wait for their host, because Swarm would otherwise restart them on another host
 * with an empty volume. {@link PinRule} adds the pins. A service needs one in three cases:
 *
 * <ul>
 *   <li>Its host {@linkplain NodeLoss#isLost is lost}.
 *   <li>Its host has come back before any manager could react, and the service's task has not survived.
 *   <li>It was waiting for its host, and a deploy has removed its pin.
 * </ul>
 *
 * <p>The first two cases leave out the {@linkplain PinCandidate#isEntryPoint entry points}, such as DNS servers and
 * reverse proxies, because all clients would wait with them.
 */
final class LostHostPins {

    /** The IDs of the nodes that are lost, and of those that are returning. They are the same for every service. */
    private record Absences(Set<String> lost, Set<String> returning) {
        static Absences of(World world) {
            return new Absences(
                    idsOf(node -> NodeLoss.isLost(node, world), world), idsOf(node -> isReturning(node, world), world));
        }

        private static Set<String> idsOf(Predicate<SwarmNode> test, World world) {
            return world.nodes().stream().filter(test).map(SwarmNode::id).collect(Collectors.toSet());
        }
    }

    private LostHostPins() {}

    /** Returns the pins that are missing now. */
    static List<ServicePin> find(World world) {
        Workload workload = world.workload().orElse(null);
        if (workload == null) {
            return List.of();
        }
        TaskMap taskMap = world.persistentState().taskMap();
        Absences absences = Absences.of(world);
        if (absences.lost().isEmpty()
                && absences.returning().isEmpty()
                && !world.transientState().serviceHomes().isAnyWaiting()) {
            return List.of();
        }
        return DataRisk.findAll(taskMap).stream()
                .filter(risk -> risk.shouldPin(taskMap) && !risk.spec().isPinReleased())
                .flatMap(risk -> findPin(risk, absences, workload, world).stream())
                .toList();
    }

    private static Optional<ServicePin> findPin(DataRisk risk, Absences absences, Workload workload, World world) {
        ServiceHomes homes = world.transientState().serviceHomes();
        return risk.pin()
                .map(pin -> homes.redirect(pin, world))
                .filter(pin -> !risk.spec().isDataAbandonedOn(pin.host()))
                .filter(pin -> homes.isWaitingFor(pin, world)
                        || (hasLostHost(risk, pin.host(), absences, workload, world)
                                && !PinCandidate.isEntryPoint(risk.spec().id(), workload)));
    }

    private static boolean hasLostHost(DataRisk risk, String host, Absences absences, Workload workload, World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        // A host that has rejoined the Swarm has two nodes for a while, and the old one stays Down.
        List<SwarmNode> nodes = nodesOf(host, world);
        boolean hasStarted = !risk.dataHosts().contains(host);
        // An operator who drains a node wants its services to move, and may well shut the host down afterward.
        boolean movedByOperator = nodes.stream()
                .anyMatch(node -> node.availability() == Availability.DRAIN && (node.isReady() || hasStarted));
        if (nodes.isEmpty() || movedByOperator || !risk.mayMove(taskMap)) {
            return false;
        }
        if (nodes.stream().map(SwarmNode::id).allMatch(absences.lost()::contains)) {
            return nodes.stream().noneMatch(SwarmNode::isReady) || !NodeLoss.mayHaveLostLeader(world);
        }
        return nodes.stream()
                .filter(node -> absences.returning().contains(node.id()))
                .anyMatch(node -> hasLostTaskInRestart(risk, node, workload, world));
    }

    /**
     * Returns whether a node that has just returned has lost the service's task. An update and a crash loop end tasks
     * too, but they have nothing to do with the host.
     */
    private static boolean hasLostTaskInRestart(DataRisk risk, SwarmNode node, Workload workload, World world) {
        if (risk.spec().updating() || risk.spec().template().periodic()) {
            return false;
        }
        List<SwarmTask> tasks = workload.tasksOf(risk.spec());
        TaskMap taskMap = world.persistentState().taskMap();
        boolean isMoving = tasks.stream()
                .filter(SwarmTask::isWanted)
                .flatMap(task -> task.nodeId().stream())
                .anyMatch(id -> !taskMap.hostOf(id).equals(taskMap.hostOf(node.id())));
        // The node's agent knows before the leader does, which matters for a service without a restart delay. After a
        // move, however, the agent on the new host may simply not have reported the container yet.
        DataNodes dataNodes = taskMap.dataNodesOf(risk.service());
        boolean hasLostContainer = risk.service().dataLocation() == DataLocation.LOCAL
                && (dataNodes.former().isEmpty() || dataNodes.returned())
                && tasks.stream().anyMatch(task -> task.isRunning() && task.isOn(node.id()))
                && world.runningServicesOn(node)
                        .filter(ids -> ids.size() < Heartbeat.Containers.MAX_DATA_LOCATIONS)
                        .filter(ids -> !ids.contains(risk.spec().id()))
                        .isPresent();
        return (isMoving || hasLostContainer) && !TaskMap.keepsFailing(tasks);
    }

    private static boolean isReturning(SwarmNode node, World world) {
        return node.isActive()
                && !NodeLoss.hasFailed(node, world)
                && (node.isCordoned() || NodeLoss.mayHaveRestarted(node, world));
    }

    /** Returns whether a service without a pin may be about to move, so that its tasks must be listed often. */
    static boolean needsFreshTasks(World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        List<String> returningHosts = world.nodes().stream()
                .filter(node -> isReturning(node, world))
                .map(node -> taskMap.hostOf(node.id()))
                .toList();
        return !returningHosts.isEmpty()
                && DataRisk.findAll(taskMap).stream()
                        .flatMap(risk -> risk.pin().stream())
                        .anyMatch(pin -> returningHosts.contains(pin.host()));
    }

    private static List<SwarmNode> nodesOf(String host, World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        return world.nodes().stream()
                .filter(node -> taskMap.hostOf(node.id()).equals(host))
                .toList();
    }
}
