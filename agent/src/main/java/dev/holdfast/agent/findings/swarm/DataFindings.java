package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.data.DataRisk;
import dev.holdfast.swarm.core.data.PinCandidate;
import dev.holdfast.swarm.core.recovery.Writers;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Produces the {@link Finding}s about services with local data. Swarm's scheduler ignores volumes, so a service
 * may be at risk of moving away from its data, may have moved already, or may be waiting for the host with its
 * data. The findings also show the pins (temporary placement constraints) and drains with which Holdfast
 * protects data.
 *
 * <p>The {@link TaskMap} is the saved record of which services ran on which nodes, and of where their data is.
 */
public final class DataFindings {

    /** Maximum number of detailed findings per code. Further subjects are listed in one summary finding. */
    private static final int MAX_DETAILED_FINDINGS = 20;

    private DataFindings() {}

    /** Returns the findings for a single snapshot of Docker, for callers that run without an agent. */
    public static List<Finding> of(
            SwarmSnapshot snapshot,
            ApiReply<Workload> workload,
            ApiReply<List<TaskContainer>> containers,
            Timestamp now) {
        SwarmConfig config = new SwarmConfig(
                /* enabled= */ true,
                SwarmConfig.DEFAULT_DOCKER_HOST,
                /* advertiseAddress= */ Optional.empty(),
                HealConfig.defaults(),
                Set.of());
        var poll = new DockerState.PollResult(snapshot, /* dataFolder= */ Optional.empty(), /* liveRestore= */ false);
        World world = World.initial(now, config, PersistentState.INITIAL)
                .update(new Observation.QueryCompleted<>(new Query.PollDocker(), poll, now, now))
                .update(new Observation.QueryCompleted<>(new Query.ListTaskContainers(), containers, now, now))
                .update(new Observation.QueryCompleted<>(new Query.ListServices(), workload, now, now));
        return of(world);
    }

    /** Returns the current findings. The list is empty unless this node is a manager with a leader. */
    public static List<Finding> of(World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        if (!taskMap.nodeId().equals(world.nodeId())) {
            return List.of();
        }
        // Containers that share a volume are measured on their host, so they are known even without a leader.
        List<Finding> findings = new ArrayList<>(SharedVolumeFindings.of(world, taskMap));
        // Until the services have been listed again, the placements in the task map may date from before a reboot.
        if (world.hasLeader() && world.result(new Query.ListServices()).isPresent()) {
            findings.addAll(PlacementFindings.of(world, taskMap));
            findings.addAll(checkCordonedNodes(world, taskMap));
            findings.addAll(checkUnpausedDownNodes(world, taskMap));
            findings.addAll(checkUnpinnedServices(world, taskMap));
            checkStackFiles(taskMap).ifPresent(findings::add);
        }
        Map<FindingCode, List<Finding>> byCode =
                findings.stream().collect(Collectors.groupingBy(Finding::code, TreeMap::new, Collectors.toList()));
        return byCode.values().stream().flatMap(DataFindings::truncate).toList();
    }

    /**
     * Reports the nodes with stateful services that are down, and that the policy keeps Holdfast from pausing. When
     * such a node returns, Swarm may start new tasks beside its old ones.
     */
    private static List<Finding> checkUnpausedDownNodes(World world, TaskMap taskMap) {
        return world.nodes().stream()
                .filter(node -> !world.policy().repairsAutomatically() && node.state() == NodeState.DOWN)
                .filter(node -> node.isActive()
                        && !node.isCordoned()
                        && Writers.of(world).existOn(node))
                .map(node -> Finding.of(FindingCode.NODE_RETURN_UNPROTECTED, taskMap.hostOf(node.id()))
                        .with("node", taskMap.hostOf(node.id()))
                        .with("services", Writers.of(world).namesOn(node)))
                .toList();
    }

    /** Adds a note for each node that Holdfast has paused or drained. */
    private static List<Finding> checkCordonedNodes(World world, TaskMap taskMap) {
        return world.nodes().stream()
                .filter(SwarmNode::isCordoned)
                // Skip the stale entry of a host that has rejoined under a new node ID.
                .filter(node -> node.isReady()
                        || PlacementFindings.findLiveNode(taskMap.hostOf(node.id()), taskMap)
                                .isEmpty())
                .map(node ->
                        Finding.of(FindingCode.NODE_ON_HOLD, node.name()).with("drained", node.isDrainedByHoldfast()))
                .toList();
    }

    /** Reports the services that need a permanent pin, including those that only have a temporary one. */
    private static List<Finding> checkUnpinnedServices(World world, TaskMap taskMap) {
        // mayMove() is false for a service whose task Swarm never replaces. If that service is a job, however, its next
        // run is a new task, which may start on a host without the data.
        List<DataRisk> atRisk = DataRisk.findAll(taskMap).stream()
                .filter(risk -> risk.mayMove(taskMap)
                        || (PlacementFindings.isJob(risk.spec(), world) && risk.mayStartWithoutData(taskMap)))
                .toList();
        // No pin is possible if, for example, the replicas have their own data on several hosts.
        Set<String> unprotected = atRisk.stream()
                .filter(risk -> risk.pin().isEmpty() && risk.mayMove(taskMap))
                .map(risk -> risk.spec().name())
                .collect(Collectors.toSet());
        // isPinned() means a temporary pin, and findAll() skips such services. That pin is removed again,
        // so it does not resolve the warning.
        Stream<String> temporarilyPinned = taskMap.services().stream()
                .map(TaskMap.Service::spec)
                .filter(SwarmService::isPinned)
                .map(SwarmService::name);
        // Only the first findings keep their details, so begin with the services that a recovery cannot protect.
        Comparator<String> unprotectedFirst = Comparator.comparing(name -> !unprotected.contains(name));
        return Stream.concat(atRisk.stream().map(risk -> risk.spec().name()), temporarilyPinned)
                .sorted(unprotectedFirst.thenComparing(Comparator.naturalOrder()))
                .map(name -> noPermanentPinFinding(name, unprotected.contains(name), world))
                .toList();
    }

    private static Finding noPermanentPinFinding(String name, boolean recoveryCannotProtect, World world) {
        boolean isAutomatic = world.policy().forcesAutomatically();
        // "holdfast pin --all" skips entry points (such as DNS servers and reverse proxies) and finished jobs.
        Optional<SwarmService> listed = world.workload().flatMap(workload -> workload.findService(name));
        boolean isEntryPoint = listed.stream().anyMatch(PinCandidate::isEntryPoint);
        return Finding.of(FindingCode.SERVICE_NOT_PINNED, name)
                .with("mustBeNamed", isEntryPoint || listed.stream().anyMatch(SwarmService::oneShot))
                .with(
                        "movesOnHostLoss",
                        isEntryPoint || recoveryCannotProtect || !world.policy().repairsAutomatically())
                .with("blocksRecovery", recoveryCannotProtect && isAutomatic)
                .with("unprotected", recoveryCannotProtect && !isAutomatic);
    }

    private static Optional<Finding> checkStackFiles(TaskMap taskMap) {
        List<String> unsaved = taskMap.services().stream()
                .map(TaskMap.Service::spec)
                .filter(SwarmService::hasUnsavedConstraint)
                .map(SwarmService::name)
                .toList();
        if (unsaved.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                Finding.of(FindingCode.PIN_NOT_IN_STACK_FILE, Finding.SWARM).with("services", unsaved));
    }

    private static Stream<Finding> truncate(List<Finding> findings) {
        List<String> omittedSubjects = findings.stream()
                .skip(MAX_DETAILED_FINDINGS)
                .map(Finding::subject)
                .toList();
        if (omittedSubjects.isEmpty()) {
            return findings.stream();
        }
        Finding last = findings.get(MAX_DETAILED_FINDINGS - 1);
        Finding summary = Finding.of(last.code(), Finding.SWARM)
                .with(Finding.OMITTED, omittedSubjects)
                .with("omittedCount", omittedSubjects.size())
                .with("example", last.subject());
        return Stream.concat(findings.stream().limit(MAX_DETAILED_FINDINGS), Stream.of(summary));
    }
}
