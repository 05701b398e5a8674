package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.services.DataNodes;
import dev.holdfast.swarm.core.world.services.TaskMap;
import dev.holdfast.swarm.core.world.traffic.Measurements;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Produces the {@link DataFindings} about services that have moved away from their local data, wait for the host with
 * their data, or are pinned to that host by a temporary placement constraint.
 *
 * <p>The <em>current</em> data hosts of a service are those where it last ran. The <em>former</em> ones have data from
 * before a move. See {@link DataNodes}.
 */
final class PlacementFindings {
    /** Matches a constraint that selects hosts by their ID, address, name or a label. */
    private static final Pattern HOST_CONSTRAINT =
            Pattern.compile("(?i)\\s*(node\\.(id|ip|hostname)|(node|engine)\\.labels\\.[^=!]+)\\s*==.*");

    private PlacementFindings() {}

    static List<Finding> of(World world, TaskMap taskMap) {
        // A new leader lists healthy nodes as "unknown" for a few seconds, so these nodes count as available. So does a
        // ready node that Holdfast has paused or drained, because Holdfast is going to activate it again.
        List<String> availableHosts = world.nodes().stream()
                .filter(node -> (node.isUnknown() && !isAbsent(node, world))
                        || (node.isReady() && (node.isActive() || node.isCordoned())))
                .map(node -> taskMap.hostOf(node.id()))
                .toList();
        List<Finding> findings = new ArrayList<>();
        for (TaskMap.Service service : taskMap.services()) {
            DataNodes dataHosts = taskMap.dataNodesOf(service);
            if (isWaitingToMoveBack(service, taskMap)) {
                findings.add(waitingFinding(service.spec(), dataHosts.former().getFirst(), world));
                continue;
            }
            if (!dataHosts.former().isEmpty()) {
                Finding moved = movedFinding(service.spec(), dataHosts, world);
                // Nothing is down when a job runs elsewhere, and service-not-pinned already warns about it.
                findings.add(isJob(service.spec(), world) ? moved.asNote() : moved);
            }

            // isWaitingForHost() uses the saved task map, in which a node is down as soon as it is not ready. The
            // second test prevents a false alarm about a node that only counts as down because of an election.
            if (isWaitingForHost(service, taskMap)
                    && !availableHosts.containsAll(dataHosts.current())
                    && !isBetweenRuns(service.spec(), world)) {
                findings.add(waitingFinding(service.spec(), dataHosts.current().getFirst(), world)
                        .with("moved", !dataHosts.former().isEmpty() && !dataHosts.returned()));
            } else if (service.spec().isPinned()) {
                findings.add(pinnedFinding(service.spec()));
            }
        }
        return findings;
    }

    /** Returns whether Holdfast has paused or drained the node, and no agent is reporting from it. */
    private static boolean isAbsent(SwarmNode node, World world) {
        return node.isCordoned() && Measurements.agentOn(node.id(), world).isEmpty();
    }

    /** Returns whether the service is stopped, and constrained to the host with its original data. */
    private static boolean isWaitingToMoveBack(TaskMap.Service service, TaskMap taskMap) {
        List<String> formerHosts = taskMap.dataNodesOf(service).former();
        return !formerHosts.isEmpty()
                && !taskMap.isRunning(service)
                && isConstrainedTo(service.spec(), formerHosts.getFirst());
    }

    private static Finding pinnedFinding(SwarmService spec) {
        String dataHost = spec.labels().getOrDefault(SwarmService.PIN_LABEL, "");
        return Finding.of(FindingCode.TEMPORARY_PIN, spec.name())
                .with("dataHost", dataHost)
                .failingOn(List.of(dataHost));
    }

    /** Returns whether the service is stopped because it is constrained to one data host, which accepts no tasks. */
    private static boolean isWaitingForHost(TaskMap.Service service, TaskMap taskMap) {
        List<String> dataHosts = taskMap.dataNodesOf(service).current();
        boolean stopped = !taskMap.isRunning(service) && !service.spec().oneShot();
        boolean boundToOneHost =
                dataHosts.size() == 1 && !hostConstraints(service.spec()).isEmpty();
        if (!stopped || !boundToOneHost) {
            return false;
        }
        return taskMap.nodes().values().stream()
                .filter(node -> node.downSince().isEmpty() && node.active())
                .noneMatch(node -> service.isAllowedOn(node.id()) || dataHosts.contains(node.host()));
    }

    private static boolean isConstrainedTo(SwarmService spec, String host) {
        return hostConstraints(spec).contains(SwarmService.constraintFor(host));
    }

    private static Finding waitingFinding(SwarmService spec, String dataHost, World world) {
        Finding finding = Finding.of(FindingCode.DATA_HOST_UNAVAILABLE, spec.name())
                .with("pinned", spec.isPinned() || spec.hasUnsavedConstraint())
                .withOutage(true)
                .failingOn(List.of(dataHost));
        return withWayBackTo(dataHost, finding, spec, world);
    }

    /** Reports a service that has left data on another host. The operator can move it back, or abandon that data. */
    private static Finding movedFinding(SwarmService spec, DataNodes dataHosts, World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        Finding finding = Finding.of(FindingCode.DATA_LEFT_BEHIND, spec.name())
                .with("replicated", spec.replicas() > 1)
                .with("currentHosts", dataHosts.current())
                .with("formerHosts", dataHosts.former());
        if (dataHosts.current().size() != 1) {
            return finding;
        }
        if (hostConstraints(spec).isEmpty()) {
            // Without a constraint, any "docker service update" may restart the service on another host.
            finding = finding.with(
                    "stayConstraint", taskMap.constraintFor(dataHosts.current().getFirst()));
        }
        if (dataHosts.returned()) {
            // The service stays with its original data, but has also written to another host's volume.
            return finding.with("returned", true);
        }
        String dataHost = dataHosts.former().getFirst();
        finding = withWayBackTo(dataHost, finding, spec, world);
        if (isVolumeInUse(dataHost, spec, world)) {
            return finding;
        }
        return finding.with("returnConstraint", taskMap.constraintFor(dataHost));
    }

    /** Adds what keeps the service from starting on the host that has its data. */
    private static Finding withWayBackTo(String dataHost, Finding finding, SwarmService spec, World world) {
        Finding located = finding.with("dataHost", dataHost).with("constraints", hostConstraints(spec));
        Optional<TaskMap.Node> node =
                findLiveNode(dataHost, world.persistentState().taskMap());
        if (node.isEmpty()) {
            return located.with("dataHostDown", true);
        }
        if (isVolumeInUse(dataHost, spec, world)) {
            return located.with("volumeInUse", true);
        }
        boolean isOnHold =
                world.node(node.get().id()).filter(SwarmNode::isCordoned).isPresent();
        return located.with("dataHostOnHold", isOnHold)
                .with("dataHostInactive", !isOnHold && !node.get().active());
    }

    /** Returns whether the host's agent reports a container on the volume. Swarm would not wait for it to exit. */
    private static boolean isVolumeInUse(String host, SwarmService spec, World world) {
        return findLiveNode(host, world.persistentState().taskMap())
                .flatMap(node -> world.node(node.id()))
                .filter(node ->
                        world.isDataInUse(spec.id(), node) || isUsedByStandaloneContainer(spec.id(), node, world))
                .isPresent();
    }

    /**
     * Compares the service's mounts with those of the node's standalone containers. The node cannot do that itself,
     * because a restart of Docker removes the service's old containers, and a worker cannot read its spec.
     */
    private static boolean isUsedByStandaloneContainer(String serviceId, SwarmNode node, World world) {
        Optional<Set<String>> dataKeys = world.isOwnNode(node.id())
                ? world.successfulResult(new Query.ListStandaloneData())
                : world.currentReportOf(node)
                        .flatMap(report -> report.containers().standaloneData());
        return world.workload()
                .flatMap(workload -> workload.findServiceById(serviceId))
                .flatMap(service -> dataKeys.filter(service::mountsAnyOf))
                .isPresent();
    }

    /** Returns whether the service is a periodic job, or is never restarted and has completed a run. */
    static boolean isJob(SwarmService spec, World world) {
        return spec.template().periodic()
                || world.workload().stream()
                        .filter(workload -> workload.findServiceById(spec.id())
                                .filter(SwarmService::oneShot)
                                .isPresent())
                        .flatMap(workload -> workload.tasksOf(spec).stream())
                        .anyMatch(task -> task.state() == TaskState.COMPLETE);
    }

    /** Returns the constraints that bind the service to particular hosts: its pin, or else the user's constraints. */
    private static List<String> hostConstraints(SwarmService spec) {
        if (spec.isPinned()) {
            return List.of(SwarmService.constraintFor(spec.labels().getOrDefault(SwarmService.PIN_LABEL, "")));
        }
        return spec.template().constraints().stream()
                .filter(HOST_CONSTRAINT.asMatchPredicate())
                .toList();
    }

    static Optional<TaskMap.Node> findLiveNode(String host, TaskMap taskMap) {
        return taskMap.nodes().values().stream()
                .filter(node -> node.host().equals(host) && node.downSince().isEmpty())
                .findFirst();
    }

    /** Returns whether a task of the service is waiting out a long restart delay, as in a periodic job. */
    private static boolean isBetweenRuns(SwarmService spec, World world) {
        return world.workload().stream()
                .flatMap(workload -> workload.tasksOf(spec).stream())
                .anyMatch(task -> task.state() == TaskState.WAITING);
    }
}
