package dev.holdfast.swarm.core.data;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The effect of a lost Swarm leader on the services. Tasks keep running without a leader, whereas a forced recovery
 * stops this host's tasks for half a minute. The agent uses this record to decide whether a forced recovery is worth
 * that interruption.
 *
 * @param known whether this agent knows where the tasks ran before the leader was lost
 * @param stoppedServices the names of the services that no longer have a running task
 * @param degradedServices the names of the essential services that still run, but have lost tasks with their nodes
 * @param runningServices the number of services that still have a running task
 * @param localContainers the number of service containers on this host, if Docker has listed them
 * @param expectedBack the unreachable managers that are probably in maintenance, each with the reason
 * @param unschedulable the stopped services that a leader could not start, because no surviving node is eligible
 *     and has their data, or because their restart policy is {@code none}
 * @param nonEssential the remaining stopped services that are labeled as not essential
 */
public record Outage(
        boolean known,
        List<String> stoppedServices,
        List<String> degradedServices,
        int runningServices,
        Optional<Integer> localContainers,
        List<String> expectedBack,
        List<String> unschedulable,
        List<String> nonEssential) {

    /** How long a drain counts as a sign of maintenance. Many users keep their managers drained permanently. */
    private static final Duration RECENT_DRAIN = Duration.ofHours(1);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /** The queries whose results {@link #of} and {@link DataSafety#checkForce} depend on. */
    public static final List<PollRequest> POLL_REQUESTS = List.of(
            new PollRequest(new Query.FindReachableNodes(), POLL_INTERVAL),
            new PollRequest(new Query.ListTaskContainers(), POLL_INTERVAL));

    /** Returns the IDs of the unreachable nodes, or an empty set if this agent does not know the nodes. */
    public static Set<String> lostNodes(World world) {
        Optional<SurvivingNodes> survivors = SurvivingNodes.of(world);
        Set<String> lost = new TreeSet<>();
        if (survivors.isPresent()) {
            lost.addAll(world.persistentState().taskMap().nodes().keySet());
            lost.removeAll(survivors.get().nodeIds());
        }
        return lost;
    }

    /** Assesses the outage of a Swarm that lost its leader at the given time. */
    public static Outage of(World world, Timestamp leaderLostAt) {
        Optional<Integer> localContainers =
                world.successfulResult(new Query.ListTaskContainers()).map(List::size);
        return SurvivingNodes.of(world)
                .map(survivors -> assess(world, survivors, localContainers, leaderLostAt))
                .orElseGet(() -> unknown(localContainers));
    }

    private static Outage unknown(Optional<Integer> localContainers) {
        return new Outage(
                /* known= */ false,
                /* stoppedServices= */ List.of(),
                /* degradedServices= */ List.of(),
                /* runningServices= */ 0,
                localContainers,
                /* expectedBack= */ List.of(),
                /* unschedulable= */ List.of(),
                /* nonEssential= */ List.of());
    }

    private static Outage assess(
            World world, SurvivingNodes survivors, Optional<Integer> localContainers, Timestamp leaderLostAt) {
        TaskMap taskMap = world.persistentState().taskMap();
        Set<String> survivingNodes = survivors.nodeIds();
        Predicate<TaskMap.Service> stillRuns = stillRuns(world, survivors);
        List<String> stopped = new ArrayList<>();
        List<String> degraded = new ArrayList<>();
        List<String> unschedulable = new ArrayList<>();
        List<String> nonEssential = new ArrayList<>();
        int running = 0;
        for (TaskMap.Service service : taskMap.services()) {
            SwarmService spec = service.spec();
            boolean wasRunning = !service.runningOn().isEmpty();
            // A surviving node starts an assigned task even without a leader.
            boolean wasStartingOnLostNode =
                    !service.startingOn().isEmpty() && Collections.disjoint(service.startingOn(), survivingNodes);
            if (stillRuns.test(service)) {
                running++;
                if (spec.isEssential() && !survivingNodes.containsAll(service.runningOn())) {
                    degraded.add(spec.name());
                }
            } else if (wasRunning || wasStartingOnLostNode) {
                stopped.add(spec.name());
                if (!isSchedulable(service, survivingNodes, taskMap)) {
                    unschedulable.add(spec.name());
                } else if (!spec.isEssential()) {
                    nonEssential.add(spec.name());
                }
            }
        }
        return new Outage(
                /* known= */ true,
                stopped,
                degraded,
                running,
                localContainers,
                findExpectedBack(world, survivors, leaderLostAt),
                unschedulable,
                nonEssential);
    }

    /**
     * Returns a test for whether a service has a running task. That is so if an agent reports the service now, or did
     * so within {@code swarm.heal.hold} (so that one lost report triggers no forced recovery), or if the service last
     * ran on a node that is alive but reports no services.
     */
    private static Predicate<TaskMap.Service> stillRuns(World world, SurvivingNodes survivors) {
        Optional<String> localNodeId = world.persistentState().taskMap().nodeId();
        Set<String> reportedServices = new HashSet<>(
                localNodeId.map(survivors.runningServicesByNode()::get).orElse(Set.of()));
        // A reachable node that does not report its services is assumed to run what it ran under the last leader.
        Set<String> nodesWithoutReport = new HashSet<>(survivors.reachableNodeIds());
        nodesWithoutReport.removeAll(survivors.runningServicesByNode().keySet());
        for (Heartbeat report : world.peerReports(KnownPeers.PRESENCE_TIMEOUT)) {
            Optional<Set<String>> services = report.containers().runningServices();
            if (services.isPresent()) {
                reportedServices.addAll(services.get());
            } else {
                report.nodeId().ifPresent(nodesWithoutReport::add);
            }
        }
        return service -> reportedServices.contains(service.spec().id())
                || world.transientState().signsOfLife().isAlive(service.spec().id(), world)
                || !Collections.disjoint(service.runningOn(), nodesWithoutReport);
    }

    /** Returns whether a leader could start the service on a surviving node, together with its data if it has any. */
    private static boolean isSchedulable(TaskMap.Service service, Set<String> survivingNodes, TaskMap taskMap) {
        if (service.spec().oneShot()) {
            return false;
        }
        List<String> dataHosts = taskMap.dataNodesOf(service).current();
        return survivingNodes.stream()
                .filter(node -> taskMap.mayStart(service, node))
                .anyMatch(node -> dataHosts.isEmpty() || dataHosts.contains(taskMap.hostOf(node)));
    }

    private static List<String> findExpectedBack(World world, SurvivingNodes survivors, Timestamp leaderLostAt) {
        List<String> expected = new ArrayList<>();
        for (Manager manager : world.membership().others()) {
            // Only an answer from Docker's port proves that the manager is back. An agent's report could be false.
            if (survivors.reachableNodeIds().contains(manager.id())) {
                continue;
            }
            Optional<TaskMap.Node> node = Optional.ofNullable(
                    world.persistentState().taskMap().nodes().get(manager.id()));
            boolean recentlyDrained = node.flatMap(TaskMap.Node::drainedSince)
                    .filter(drainedAt -> world.now().wall().isBefore(drainedAt.plus(RECENT_DRAIN)))
                    .isPresent();
            Optional<String> announcedOutage = world.peers()
                    .findByManager(manager)
                    .flatMap(peer -> peer.describePlannedOutage(leaderLostAt, world.now()));
            String name = node.flatMap(TaskMap.Node::address).orElse(manager.id());
            if (recentlyDrained) {
                expected.add(name + " was drained");
            } else if (announcedOutage.isPresent()) {
                expected.add(name + " " + announcedOutage.get());
            }
        }
        return expected.stream().sorted().toList();
    }

    /** Returns whether a leader could start an essential service that has stopped. */
    public boolean needsLeader() {
        // The two lists are disjoint subsets of the stopped services.
        return stoppedServices.size() > unschedulable.size() + nonEssential.size();
    }

    /** Describes for users which services run, which have stopped, and what a forced recovery would stop. */
    public String describe() {
        return describeServices()
                + (degradedServices.isEmpty()
                        ? ""
                        : "; services with lost replicas: " + Excerpt.join(", ", degradedServices))
                + (unschedulable.isEmpty() ? "" : "; a recovery would not restore " + Excerpt.join(", ", unschedulable))
                + (nonEssential.isEmpty() ? "" : "; not essential: " + Excerpt.join(", ", nonEssential))
                + "; a forced recovery would " + describeLocalStops() + "restart Docker on this host";
    }

    /** Describes which services have stopped, without the further details of {@link #describe}. */
    public String describeServices() {
        if (!known) {
            return "it is not known where the services were running";
        }
        if (stoppedServices.isEmpty()) {
            return switch (runningServices) {
                case 0 -> "no services were running";
                case 1 -> "the only service is still running";
                default -> "all " + runningServices + " services are still running";
            };
        }
        return "services without a running task: " + Excerpt.join(", ", stoppedServices);
    }

    private String describeLocalStops() {
        return localContainers
                .map(count -> count == 0 ? "" : "stop " + count + (count == 1 ? " container and " : " containers and "))
                .orElse("stop the service containers and ");
    }
}
