package dev.holdfast.swarm.services;

import dev.holdfast.swarm.core.cluster.DataRisk;
import dev.holdfast.swarm.core.cluster.Outage;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The last known task placement. The engine does not report it without a leader.
 *
 * @param nodeId this node's id then; the map is invalid for another Swarm
 * @param services those that should have tasks, with the nodes on which one ran
 * @param addresses of all nodes, by id; unknown ones are omitted
 * @param drained nodes that somebody has drained, by id, and when that was first seen, seconds since 1970: such a host
 *     is about to be worked on
 * @param eligible {@link Placements#eligibleNodes}
 * @param unavailable nodes that take no new tasks, because they are drained or paused; by id
 * @param hostnames of all nodes, by id
 * @param unnamedVolumes the names of the services with a {@link DataRisk#unnamedVolume} on this host
 */
public record TaskMap(
        String nodeId,
        List<Placement> services,
        Map<String, String> addresses,
        Map<String, Long> drained,
        Map<String, Set<String>> eligible,
        Set<String> unavailable,
        Map<String, String> hostnames,
        Set<String> unnamedVolumes) {

    private static final Duration RECENT_FAILURE = Duration.ofMinutes(10);
    private static final Set<String> STARTING = Set.of("assigned", "accepted", "preparing", "ready", "starting");

    /**
     * Where a service ran.
     *
     * @param starting the nodes on which a task was about to run
     * @param oneShot {@link SwarmService#oneShot}
     * @param mayLeaveData {@link SwarmService#mayLeaveData}
     */
    public record Placement(
            String serviceId,
            String name,
            Set<String> nodes,
            Set<String> starting,
            boolean oneShot,
            boolean mayLeaveData) {

        public Placement {
            nodes = Set.copyOf(nodes);
        }
    }

    public TaskMap {
        services = List.copyOf(services);
        addresses = Map.copyOf(addresses);
        drained = Map.copyOf(drained);
    }

    /**
     * Builds the map.
     *
     * @param addresses of every node
     */
    public static TaskMap of(
            String nodeId,
            List<SwarmService> services,
            List<SwarmTask> tasks,
            Map<String, String> addresses,
            Map<String, Long> drained,
            Map<String, Set<String>> eligible,
            Set<String> unavailable,
            Map<String, String> hostnames,
            Set<String> unnamedVolumes) {
        Map<String, Set<String>> nodes = new HashMap<>();
        tasks.stream()
                .filter(SwarmTask::isRunning)
                .forEach(task -> nodes.computeIfAbsent(task.serviceId(), _ -> new TreeSet<>())
                        .add(task.nodeId()));
        var tasksOf = SwarmTask.byService(tasks);
        List<Placement> placements = services.stream()
                .filter(SwarmService::wantsTasks)
                .map(service -> new Placement(
                        service.id(),
                        service.name(),
                        nodes.getOrDefault(service.id(), Set.of()),
                        startingNodes(tasksOf.apply(service)),
                        service.oneShot(),
                        service.mayLeaveData()))
                .toList();
        return new TaskMap(nodeId, placements, addresses, drained, eligible, unavailable, hostnames, unnamedVolumes);
    }

    /** A service that has just failed may never get further, so its start is no reason to force. */
    private static Set<String> startingNodes(List<SwarmTask> own) {
        Instant latest =
                own.stream().map(SwarmTask::at).reduce(Instant.EPOCH, BinaryOperator.maxBy(Instant::compareTo));
        return own.stream().anyMatch(task -> task.hasFailedSince(latest.minus(RECENT_FAILURE)))
                ? Set.of()
                : own.stream()
                        .filter(task -> task.desired().equals("running") && STARTING.contains(task.state()))
                        .map(SwarmTask::nodeId)
                        .collect(Collectors.toSet());
    }

    /**
     * {@return this map, keeping the old nodes of services that lost their hosts and have no new one yet} A service
     * that stopped on healthy hosts, or whose hosts were removed, is not kept, because a leader would not help it.
     *
     * @param settled ids of the nodes that the leader hears, or has had enough time to replace
     */
    TaskMap withLostPlacements(TaskMap before, Set<String> settled) {
        Map<String, Set<String>> places = new HashMap<>();
        before.services().forEach(service -> places.put(service.serviceId(), service.nodes()));
        return new TaskMap(
                nodeId,
                services.stream()
                        .map(service -> {
                            Set<String> old = places.getOrDefault(service.serviceId(), Set.of());
                            return service.nodes().isEmpty()
                                            && old.stream()
                                                    .anyMatch(node ->
                                                            addresses.containsKey(node) && !settled.contains(node))
                                    ? new Placement(
                                            service.serviceId(),
                                            service.name(),
                                            old,
                                            service.starting(),
                                            service.oneShot(),
                                            service.mayLeaveData())
                                    : service;
                        })
                        .toList(),
                addresses,
                drained,
                eligible,
                unavailable,
                hostnames,
                unnamedVolumes);
    }

    /**
     * Computes which services still run.
     *
     * @param sinceNanos since when there is no leader
     * @param elsewhere the services that run on other nodes, by id
     * @param alive the other nodes that answer, by id
     * @param here the service containers that run on this host now
     * @param expectedBack silent managers that left on purpose, by name
     */
    public Outage outage(
            long sinceNanos,
            Set<String> elsewhere,
            Set<String> alive,
            List<TaskContainer> here,
            List<String> expectedBack) {
        List<String> missing = new ArrayList<>();
        List<String> unschedulable = new ArrayList<>();
        int running = 0;
        for (Placement service : services) {
            boolean runs = elsewhere.contains(service.serviceId())
                    || here.stream().anyMatch(container -> container.serviceId().equals(service.serviceId()));
            if (runs) {
                running++;
            } else if (!service.nodes().isEmpty() || wasStartingOnLostNodes(service, alive)) {
                missing.add(service.name());
                if (service.oneShot()
                        || Stream.concat(Stream.of(nodeId), alive.stream()).noneMatch(node -> mayRun(service, node))) {
                    unschedulable.add(service.name());
                }
            }
        }
        return new Outage(
                sinceNanos, true, missing, running, here.size(), expectedBack, unschedulable, dataRisks(alive));
    }

    /**
     * {@return the services with local data that another living node could take, and the {@link #unnamedVolumes}}
     * That holds wherever they ran. A force stops this host's tasks,
     * other managers must join again, and a worker counts as lost unless it finds the new leader within 30 s.
     *
     * @param alive the other nodes that answer, by id
     */
    List<DataRisk> dataRisks(Set<String> alive) {
        Stream<DataRisk> unpinned = services.stream()
                .filter(Placement::mayLeaveData)
                .filter(service -> Stream.concat(Stream.of(nodeId), alive.stream())
                        .anyMatch(node -> mayRun(service, node) && !hasAllData(service, node)))
                .map(service -> new DataRisk(
                        service.name(),
                        service.nodes().stream().map(this::constraint).sorted().toList(),
                        false));
        return Stream.concat(unpinned, unnamedVolumes.stream().map(name -> new DataRisk(name, List.of(), true)))
                .sorted(Comparator.comparing(DataRisk::service))
                .toList();
    }

    /** A service without a running task may have its data on any node that it fits. */
    private boolean hasAllData(Placement service, String node) {
        return Set.of(node).equals(service.nodes().isEmpty() ? eligible.get(service.serviceId()) : service.nodes());
    }

    /** A name outlasts a rejoin, but it may not be unique. And a node chooses it, so it may not be fit for a shell. */
    private String constraint(String node) {
        String name = hostnames.getOrDefault(node, "");
        return name.matches("[\\w.-]{1,253}") && Collections.frequency(hostnames.values(), name) == 1
                ? "node.hostname==" + name
                : "node.id==" + node;
    }

    /** A node that lives starts its task without a leader. */
    private boolean wasStartingOnLostNodes(Placement service, Set<String> alive) {
        return !service.starting().isEmpty()
                && !service.starting().contains(nodeId)
                && Collections.disjoint(service.starting(), alive);
    }

    private boolean mayRun(Placement service, String node) {
        Set<String> nodes = eligible.get(service.serviceId());
        // A service that ran outside of its eligible nodes has a constraint that was misread.
        return !unavailable.contains(node)
                && (nodes == null || nodes.contains(node) || !nodes.containsAll(service.nodes()));
    }
}
