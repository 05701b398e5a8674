package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.LogPosition;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmContents;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.data.PinCandidate;
import dev.holdfast.swarm.core.quarantine.Fork;
import dev.holdfast.swarm.core.quarantine.ManagerReport;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.rejoin.RejoinProcedure;
import dev.holdfast.swarm.core.world.QuarantineTracking;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownManagers;
import dev.holdfast.swarm.core.world.nodes.ManagerReports;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Builds this agent's {@link ManagerReport} from the {@link World}. */
public final class OwnManagerReport {

    /** The contents are listed every two seconds while two sides are being compared. */
    private static final Duration CONTENTS_MAX_AGE = Duration.ofSeconds(5);

    /** A daemon that is starting or stopping briefly looks like a worker, or like a host outside a Swarm. */
    private static final Duration STATE_DEBOUNCE = Duration.ofSeconds(5);

    private OwnManagerReport() {}

    /** Returns the report, given the current end of the Raft log on disk. */
    public static ManagerReport of(World world, Optional<LogPosition> logEnd) {
        // After a boot, Docker does not respond until the managers have elected a leader.
        KnownManagers known = world.persistentState().knownManagers();
        Optional<String> nodeId = world.docker().is(SwarmState.INACTIVE)
                ? Optional.empty()
                : world.nodeId().or(known::nodeId);
        List<Manager> members = world.nodeId().isPresent() ? world.managers() : known.managersFor(nodeId);
        Set<InetAddress> addresses =
                new HashSet<>(world.result(new Query.ListLocalAddresses()).orElse(Set.of()));
        addresses.removeAll(world.config().vips());
        QuarantineTracking tracking = world.transientState().quarantine();
        Quarantine stored = tracking.stored();
        Predicate<String> isOwnId = id -> nodeId.isPresent() && nodeId.get().equals(id);
        // A survivor is let in once it reports the fork, so it must not report one that it cannot enforce.
        List<Fork> forks = stored.forks().stream()
                .filter(fork -> tracking.blockFailure().isEmpty() || isOwnId.test(fork.forcerId()))
                .toList();
        return new ManagerReport(
                members.stream()
                        .filter(member -> isOwnId.test(member.id()))
                        .map(Manager::name)
                        .findFirst()
                        .orElse(""),
                nodeId,
                ManagerReports.routable(addresses),
                logEnd.isEmpty() && hasNoManager(world),
                world.stateVersion().epoch(),
                logEnd,
                members,
                findSide(world),
                forks,
                stored.decision());
    }

    private static boolean hasNoManager(World world) {
        boolean isStable = world.docker()
                .lastPoll()
                .filter(poll -> poll.wasUnchangedFor(STATE_DEBOUNCE))
                .isPresent();
        return hasLeftToRejoin(world)
                || (isStable
                        && (world.docker().is(SwarmState.INACTIVE)
                                || world.docker().is(SwarmState.WORKER)));
    }

    /** Returns whether the node is outside the Swarm because the agent has made it leave. */
    static boolean hasLeftToRejoin(World world) {
        return world.docker().is(SwarmState.INACTIVE)
                && RejoinProcedure.findInProgress(world)
                        .filter(rejoin -> rejoin.leaveEntry().succeeded()
                                || world.docker().lastPoll().orElseThrow().wasUnchangedFor(STATE_DEBOUNCE))
                        .isPresent();
    }

    private static Optional<ManagerReport.Side> findSide(World world) {
        Optional<Manager> leader = world.docker().snapshotWithLeader().flatMap(SwarmSnapshot::leader);
        if (leader.isEmpty() || !world.docker().isFresh(world.now())) {
            return Optional.empty();
        }
        Optional<SwarmContents> contents = currentContents(world);
        return Optional.of(new ManagerReport.Side(
                leader.get().id(), contents, contents.isPresent() ? statefulServices(world) : Map.of()));
    }

    /** Returns the contents if they and the tasks have just been listed, and no change has been announced since. */
    private static Optional<SwarmContents> currentContents(World world) {
        Query.ReadContents query = new Query.ReadContents();
        boolean isCurrent = world.queryResults()
                .get(query)
                .filter(result -> result.receivedAt().isFresh(CONTENTS_MAX_AGE, world.now())
                        && !world.queryResults().hasEventSince(query, result.requestedAt()))
                .isPresent();
        return isCurrent && world.workload().isPresent() ? world.successfulResult(query) : Optional.empty();
    }

    /** Leaves out the services that clients depend on, which also move when a single host fails. */
    public static Map<String, ManagerReport.Replicas> statefulServices(World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        Set<String> readyNodes = world.docker().snapshot().orElseThrow().readyNodeIds();
        Map<String, ManagerReport.Replicas> stateful = new TreeMap<>();
        for (TaskMap.Service service : taskMap.services()) {
            SwarmService spec = service.spec();
            if (spec.localData()
                    && spec.replicas() > 0
                    && !PinCandidate.isEntryPoint(spec.id(), world.workload().orElseThrow())) {
                // A conflict over two copies of the data must not end because one of the two tasks is restarting.
                Stream<String> nodes = service.runningOn().isEmpty() && !spec.runsAsJob()
                        ? readyNodes.stream()
                                .filter(node ->
                                        taskMap.dataNodesOf(service).current().contains(taskMap.hostOf(node)))
                        : service.runningOn().stream().filter(readyNodes::contains);
                Set<String> hosts = nodes.map(taskMap::hostOf).collect(Collectors.toSet());
                stateful.put(spec.name(), new ManagerReport.Replicas(spec.replicas(), hosts));
            }
        }
        return stateful;
    }
}
