package dev.holdfast.agent.monitoring.status.triage;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Works out which nodes are absent because of {@link PlannedWork}, and which services are waiting for them. */
public final class PlannedAbsence {
    private final PlannedWork planned;

    /** The Swarm's nodes, and where each service runs and may run. */
    private final TaskMap taskMap;

    private final World world;
    private final StaleNodes stale;

    /** The nodes whose host is in maintenance mode, was stopped cleanly, or has just joined. */
    private final List<TaskMap.Node> absentNodes;

    /** Creates an instance for a world that has a leader. */
    public PlannedAbsence(World world, PlannedWork planned, StaleNodes stale) {
        this.world = world;
        this.planned = planned;
        this.stale = stale;
        this.taskMap = world.persistentState().taskMap();
        this.absentNodes =
                nodesOf(member -> member.maintenance() || planned.absent().contains(member.name()));
    }

    private List<TaskMap.Node> nodesOf(Predicate<Member> condition) {
        return taskMap.nodes().values().stream()
                .filter(node -> stale.findMember(node).filter(condition).isPresent())
                .toList();
    }

    /** Returns the host names of the absent nodes. */
    List<String> hosts() {
        return absentNodes.stream().map(TaskMap.Node::host).toList();
    }

    /** This host does not count, because after a restart it is listed as absent until it has reached a peer. */
    boolean isOtherHostRebooting() {
        return nodesOf(member -> planned.absent().contains(member.name()) && !member.maintenance()).stream()
                .anyMatch(node -> !world.isOwnNode(node.id()));
    }

    /** Returns whether the service may use an absent node, and already runs on every other node that it may use. */
    boolean isAwaitedBy(TaskMap.Service service) {
        Set<String> others = allowedNodes(service);
        boolean usesAbsentNode = others.removeAll(absentIds());
        return usesAbsentNode && service.runningOn().containsAll(others);
    }

    /** Returns whether any service has no task left until the nodes return, so that its clients may crash. */
    boolean takesServiceDown() {
        return !absentNodes.isEmpty()
                && taskMap.services().stream()
                        .anyMatch(service -> isAwaitedBy(service) && absentIds().containsAll(service.runningOn()));
    }

    /** Returns a reminder for each host in maintenance mode on which alone some services may run. */
    public List<Finding> reminders() {
        List<Finding> reminders = new ArrayList<>();
        for (TaskMap.Node node : nodesOf(Member::maintenance)) {
            List<String> dependents = taskMap.services().stream()
                    .filter(service ->
                            !service.spec().oneShot() && allowedNodes(service).equals(Set.of(node.id())))
                    .map(service -> service.spec().name())
                    .toList();
            if (!dependents.isEmpty()) {
                reminders.add(
                        Finding.of(FindingCode.HOST_IN_MAINTENANCE, node.host()).with("services", dependents));
            }
        }
        return reminders;
    }

    private List<String> absentIds() {
        return absentNodes.stream().map(TaskMap.Node::id).toList();
    }

    /** Returns a mutable set with the IDs of the nodes that the service may use, now or after their absence. */
    private Set<String> allowedNodes(TaskMap.Service service) {
        return taskMap.nodes().values().stream()
                .filter(node -> (node.active() || absentNodes.contains(node)) && !stale.isStale(node))
                .map(TaskMap.Node::id)
                .filter(service::isAllowedOn)
                .collect(Collectors.toCollection(HashSet::new));
    }
}
