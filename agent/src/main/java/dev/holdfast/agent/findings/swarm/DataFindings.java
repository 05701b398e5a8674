package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Collects the {@link Finding}s about stateful services, whose volumes Swarm's scheduler ignores. They are based on the
 * {@link TaskMap}, which records where each service has run and where its data is.
 */
public final class DataFindings {

    /** The limit for each code, so that the findings of a large Swarm fit into a report. */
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

    public static List<Finding> of(World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        List<Finding> findings = new ArrayList<>(VolumeFindings.findMisplaced(world));
        boolean isFromThisNode = taskMap.nodeId().equals(world.nodeId());
        if (isFromThisNode) {
            // Containers that share a volume are measured on their host, so they are known even without a leader.
            findings.addAll(SharedVolumeFindings.of(world, taskMap));
        }
        // Until the services have been listed again, the placements in the task map may date from before a reboot.
        boolean placementsAreCurrent =
                world.hasLeader() && world.result(new Query.ListServices()).isPresent();
        if (isFromThisNode && placementsAreCurrent) {
            findings.addAll(VolumeFindings.findReplaced(world, taskMap));
            findings.addAll(PlacementFindings.of(world, taskMap));
            findings.addAll(NodeReturnFindings.of(world, taskMap));
            findings.addAll(MissingPinFindings.of(world, taskMap));
        }

        Map<FindingCode, List<Finding>> byCode =
                findings.stream().collect(Collectors.groupingBy(Finding::code, TreeMap::new, Collectors.toList()));
        return byCode.values().stream().flatMap(DataFindings::summarizeExcess).toList();
    }

    /** Keeps the first findings of one code, and replaces the rest with a single one that lists their subjects. */
    private static Stream<Finding> summarizeExcess(List<Finding> findings) {
        if (findings.size() <= MAX_DETAILED_FINDINGS) {
            return findings.stream();
        }
        List<Finding> detailed = findings.subList(0, MAX_DETAILED_FINDINGS);
        List<Finding> omitted = findings.subList(MAX_DETAILED_FINDINGS, findings.size());
        Finding example = detailed.getLast();
        Finding summary = Finding.of(example.code(), Finding.SWARM)
                .with(Finding.OMITTED, omitted.stream().map(Finding::subject).toList())
                .with("omittedCount", omitted.size())
                .with("example", example.subject());
        return Stream.concat(detailed.stream(), Stream.of(summary));
    }
}
