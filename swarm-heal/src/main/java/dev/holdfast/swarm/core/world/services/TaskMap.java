package dev.holdfast.swarm.core.world.services;

import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.Derived;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Records which services ran on which nodes when the Swarm last had a leader. Docker lists no tasks without a leader,
 * but that is when the agent must know which services are down and where their data is. Part of the {@link
 * PersistentState}.
 *
 * <p>While there is a leader, {@link #update} rebuilds the map in three steps, each based on the one before: the
 * nodes, the services on those nodes, and the nodes that hold their data. Without a leader the map is frozen.
 *
 * @param nodeId this node's id at that time; if the id has changed since, only the data nodes are still valid
 * @param nodes the nodes by id
 * @param services the services that should have tasks, sorted by name
 * @param dataNodes the nodes with local data, by service name rather than id, because volumes survive {@code docker
 *     stack rm}
 */
public record TaskMap(
        Optional<String> nodeId, Map<String, Node> nodes, List<Service> services, Map<String, DataNodes> dataNodes) {

    public static final TaskMap EMPTY = new TaskMap(Optional.empty(), Map.of(), List.of(), Map.of());

    private static final Derived<List<Service>, Map<String, SwarmService>> SPECS_BY_ID =
            new Derived<>(services -> services.stream()
                    .map(Service::spec)
                    .collect(Collectors.toMap(SwarmService::id, spec -> spec, (first, _) -> first)));

    /**
     * If the leader has not rescheduled a lost node's service within this time, a new leader would not do so either.
     */
    private static final Duration RESCHEDULE_TIMEOUT = Duration.ofMinutes(10);

    /** The leader may list a node that has left as ready for this long. */
    private static final Duration STALE_READY_TIME = Duration.ofMinutes(1);

    /** A task that failed this shortly before the service's latest task change counts as a recent failure. */
    private static final Duration RECENT_FAILURE_WINDOW = Duration.ofMinutes(10);

    private static final int CRASH_LOOP_FAILURES = 3;

    private static final Set<TaskState> STARTING_STATES =
            Set.of(TaskState.ASSIGNED, TaskState.ACCEPTED, TaskState.PREPARING, TaskState.READY, TaskState.STARTING);

    /** The number of removed services whose data nodes are retained. */
    private static final int MAX_REMOVED_SERVICES = 100;

    /** A node chooses its own host name, so the name may be unsafe in a placement constraint or a shell command. */
    private static final Pattern HOST_NAME = Pattern.compile("\\w[\\w.-]{0,252}");

    /**
     * A node of the Swarm.
     *
     * @param host the host name, which stays the same across a rejoin; the node id if the name is unsafe or
     *     ambiguous
     * @param address the node's IP address
     * @param version the version index of the node object
     * @param active whether the node is neither drained nor paused
     * @param firstListedAt when this agent first observed the node
     * @param drainedSince when the node was drained; empty unless it is drained
     * @param downSince when the leader first listed the node as not ready; empty while it is ready
     */
    @RecordBuilder
    public record Node(
            String id,
            String host,
            Optional<String> address,
            long version,
            boolean active,
            Instant firstListedAt,
            Optional<Instant> drainedSince,
            Optional<Instant> downSince)
            implements TaskMapNodeBuilder.With {

        /**
         * Returns whether two different hosts share a name. A host that rejoins at a new address also has two entries,
         * but those are never both ready for long.
         */
        private boolean isOtherHostWithSameName(Node other, Instant now) {
            // Constraints ignore case.
            if (!host.equalsIgnoreCase(other.host) || address.equals(other.address)) {
                return false;
            }
            // If one entry appeared later, it may be a rejoin, so the old entry gets time to be listed as down.
            Instant bothListedAt = Collections.max(List.of(firstListedAt, other.firstListedAt));
            boolean listedTogether = firstListedAt.equals(other.firstListedAt);
            Instant checkTime = listedTogether ? bothListedAt : bothListedAt.plus(STALE_READY_TIME);
            return !now.isBefore(checkTime) && wasReadyAt(checkTime) && other.wasReadyAt(checkTime);
        }

        private boolean wasReadyAt(Instant time) {
            return downSince.isEmpty() || downSince.get().isAfter(time);
        }

        private Node namedById() {
            return withHost(id);
        }
    }

    /**
     * Where a service ran. All sets contain node ids.
     *
     * @param runningOn the nodes where a task ran, including nodes that have just been lost
     * @param startingOn the nodes where a task was about to run
     * @param waitingOn the nodes where a task waited out a long restart delay; an empty id if it had no node yet
     * @param eligibleNodes the nodes that the placement constraints allow; absent if they allow every node
     * @param dataLocation where the service keeps its data, as reported by the hosts that last ran it
     */
    public record Service(
            SwarmService spec,
            Set<String> runningOn,
            Set<String> startingOn,
            Set<String> waitingOn,
            Optional<Set<String>> eligibleNodes,
            DataLocation dataLocation) {

        /** Returns the nodes where a task ran, or else those where the next run of a periodic job waited. */
        public Set<String> placedOn() {
            return runningOn.isEmpty() ? waitingOn : runningOn;
        }

        /** Returns whether the placement constraints allow the node. */
        public boolean isAllowedOn(String node) {
            return isAllowedEverywhere() || eligibleNodes.orElseThrow().contains(node);
        }

        /**
         * Returns whether every node counts as allowed. That includes a service that already runs on a node that its
         * constraints seem to exclude, because Holdfast has then misread a constraint.
         */
        public boolean isAllowedEverywhere() {
            if (eligibleNodes.isEmpty()) {
                return true;
            }
            boolean runsOnExcludedNode = !eligibleNodes.get().containsAll(runningOn);
            // A pin is Holdfast's own constraint, so a pinned service gets no such exception.
            return runsOnExcludedNode && !spec.isPinned();
        }
    }

    /** Returns the {@linkplain Node#host host name} of a node, or its id if the node is unknown. */
    public String hostOf(String id) {
        Node node = nodes.get(id);
        return node == null ? id : node.host();
    }

    /** Returns the constraint that selects a {@linkplain Node#host host}, which may be known only by its node id. */
    public String constraintFor(String host) {
        return nodes.containsKey(host) ? "node.id==" + host : SwarmService.constraintFor(host);
    }

    /** Looks up a service by binary search. */
    public Optional<Service> findService(String name) {
        int low = 0;
        int high = services.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            int order = services.get(middle).spec().name().compareTo(name);
            if (order == 0) {
                return Optional.of(services.get(middle));
            }
            if (order < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return Optional.empty();
    }

    public Optional<SwarmService> findServiceById(String id) {
        return Optional.ofNullable(SPECS_BY_ID.of(services).get(id));
    }

    public DataNodes dataNodesOf(Service service) {
        return dataNodes.getOrDefault(service.spec().name(), DataNodes.EMPTY);
    }

    /** Returns whether a leader could start the service on the given node. */
    public boolean mayStart(Service service, String id) {
        Node node = nodes.get(id);
        return node != null && node.active() && service.isAllowedOn(id);
    }

    public boolean isOwnNode(String id) {
        return nodeId.equals(Optional.of(id));
    }

    /** Returns whether the service runs, only on nodes that are ready, and has no task that is still starting. */
    public boolean isRunning(Service service) {
        return isSettledOn(service.runningOn(), service);
    }

    /** Like {@link #isRunning}, but also true for a periodic job whose next task waits on a node that is up. */
    public boolean isPlaced(Service service) {
        return isSettledOn(service.placedOn(), service);
    }

    private boolean isSettledOn(Collection<String> nodeIds, Service service) {
        return !nodeIds.isEmpty()
                && service.startingOn().isEmpty()
                && nodeIds.stream()
                        .map(nodes::get)
                        .allMatch(node -> node != null && node.downSince().isEmpty());
    }

    public TaskMap update(Query<?> completedQuery, World world) {
        boolean isPoll = completedQuery instanceof Query.PollDocker;
        boolean affectsMap = isPoll
                || completedQuery instanceof Query.ListServices
                || completedQuery instanceof Query.ListTaskContainers;
        if (!affectsMap) {
            return this;
        }
        SwarmSnapshot snapshot = world.docker().snapshotWithLeader().orElse(null);
        Workload workload = world.successfulResult(new Query.ListServices()).orElse(null);
        if (world.isSwarmTooLarge()) {
            // The saved placement goes stale from now on. Forget it, so that not even a restarted agent relies on it.
            Map<String, Node> knownNodes = snapshot == null
                    ? nodes
                    : buildNodes(snapshot.nodes(), world.now().wall());
            return new TaskMap(Optional.empty(), knownNodes, List.of(), dataNodes);
        }
        if (snapshot == null || snapshot.nodes().isEmpty() || workload == null) {
            return this;
        }
        Map<String, Node> newNodes = buildNodes(snapshot.nodes(), world.now().wall());
        TaskMap withNewNodes = new TaskMap(snapshot.nodeId(), newNodes, services, dataNodes);
        // A poll lists only nodes. If they are unchanged, the costly steps below are skipped.
        if (isPoll && withNewNodes.equals(this)) {
            return this;
        }
        List<Service> newServices = withNewNodes.buildServices(workload, snapshot, world);
        Map<String, DataNodes> newDataNodes = new TreeMap<>(dataNodesOfRemovedServices(workload));
        newDataNodes.putAll(buildDataNodes(workload, newServices, withNewNodes, world));
        TaskMap next = new TaskMap(snapshot.nodeId(), newNodes, newServices, new LinkedHashMap<>(newDataNodes));
        return next.equals(this) ? this : next;
    }

    private Map<String, Node> buildNodes(List<SwarmNode> listed, Instant now) {
        Map<String, Node> result = new TreeMap<>();
        for (SwarmNode node : listed) {
            Optional<Node> previous = Optional.ofNullable(nodes.get(node.id()));
            boolean isDrained = node.availability() == Availability.DRAIN;
            Instant firstListedAt = previous.map(Node::firstListedAt).orElse(now);
            Instant drainedSince = previous.flatMap(Node::drainedSince).orElse(now);
            Instant downSince = previous.flatMap(Node::downSince).orElse(now);
            result.put(
                    node.id(),
                    new Node(
                            node.id(),
                            node.name(),
                            addressOf(node),
                            node.version(),
                            node.isActive(),
                            firstListedAt,
                            isDrained ? Optional.of(drainedSince) : Optional.empty(),
                            node.isReady() ? Optional.empty() : Optional.of(downSince)));
        }
        List<Node> allNodes = List.copyOf(result.values());
        result.replaceAll((_, node) -> hasUsableHostName(node, allNodes, now) ? node : node.namedById());
        return result;
    }

    private static boolean hasUsableHostName(Node node, List<Node> allNodes, Instant now) {
        return HOST_NAME.matcher(node.host()).matches()
                && allNodes.stream().noneMatch(other -> node.isOtherHostWithSameName(other, now));
    }

    /** Keeps the known address of a node that is down: forcing a new cluster erases other managers' Raft addresses. */
    private Optional<String> addressOf(SwarmNode node) {
        Node previous = nodes.get(node.id());
        if (previous == null || previous.address().isEmpty() || node.isReady()) {
            return node.hostAddress();
        }
        return previous.address();
    }

    /** Builds the new services. It is called on a map that has the new nodes, but still the previous services. */
    private List<Service> buildServices(Workload workload, SwarmSnapshot snapshot, World world) {
        Placements placements = Placements.of(workload, snapshot.nodes());
        Map<String, Set<String>> eligibleNodesById = placements.eligibleNodes();
        Map<String, Map<String, DataLocation>> reports = dataLocations(world);
        Map<String, Service> previousById = new HashMap<>();
        services.forEach(service -> previousById.put(service.spec().id(), service));
        boolean thisNodeIsActive = snapshot.self().filter(SwarmNode::isActive).isPresent();

        List<Service> result = new ArrayList<>();
        for (Placements.Service placed : placements.services()) {
            SwarmService spec = placed.spec();
            List<SwarmTask> tasks = workload.tasksOf(spec);
            Set<String> runningOn = Set.copyOf(placed.nodeIds());
            Optional<Service> previous = Optional.ofNullable(previousById.get(spec.id()));
            Optional<Set<String>> eligibleNodes = Optional.ofNullable(eligibleNodesById.get(spec.id()));

            DataLocation previousLocation = previous.map(Service::dataLocation).orElse(DataLocation.NONE);
            DataLocation location =
                    findDataLocation(spec.id(), runningOn, reports).orElse(previousLocation);
            // Without placement constraints, every node is eligible.
            boolean mayStartHere = thisNodeIsActive
                    && nodeId.filter(eligibleNodes.orElse(nodes.keySet())::contains)
                            .isPresent();
            result.add(new Service(
                    spec.toPersistentForm(hasLocalData(spec, location, mayStartHere), hasFinished(tasks)),
                    runningOrJustLostNodes(runningOn, previous, world.now().wall()),
                    startingNodes(tasks),
                    waitingNodes(tasks),
                    eligibleNodes,
                    location));
        }
        return List.copyOf(result);
    }

    /**
     * Returns the nodes that run the service, or its previous nodes if it has just gone down with one of them. If the
     * quorum is lost before Swarm reschedules the service, it must still count as one that a recovery would bring back.
     */
    private Set<String> runningOrJustLostNodes(Set<String> runningOn, Optional<Service> previous, Instant now) {
        if (runningOn.isEmpty() && previous.isPresent() && hasJustLostNode(previous.get(), now)) {
            return previous.get().runningOn();
        }
        return runningOn;
    }

    /** Returns the most restrictive data location that any of the given nodes reports for the service. */
    private static Optional<DataLocation> findDataLocation(
            String serviceId, Set<String> nodeIds, Map<String, Map<String, DataLocation>> reports) {
        return nodeIds.stream()
                .map(node -> reports.getOrDefault(node, Map.of()).get(serviceId))
                .filter(Objects::nonNull)
                .max(Comparator.naturalOrder());
    }

    /**
     * Returns whether the service's data is local to one host. Hosts may mount different file systems at the same path,
     * so data counts as shared only if it is shared where the service runs, and also on this host if the service could
     * start here.
     *
     * @param spec the service, whose data flags tell how its mounts look on this host
     * @param reported how the mounts look on the hosts that run the service
     */
    private static boolean hasLocalData(SwarmService spec, DataLocation reported, boolean mayStartHere) {
        return switch (reported) {
            case NONE -> spec.localData();
            case SHARED -> spec.localData() && mayStartHere;
            case LOCAL -> spec.localData() || spec.template().sharedData();
        };
    }

    /** Returns whether the service is a one-off job that has completed. Swarm never reschedules such a service. */
    private static boolean hasFinished(List<SwarmTask> tasks) {
        return tasks.stream().noneMatch(SwarmTask::isWanted)
                && tasks.stream()
                        .max(Comparator.comparing(SwarmTask::timestamp))
                        .filter(last -> last.state() == TaskState.COMPLETE)
                        .isPresent();
    }

    /** Returns where the running containers keep their data, by node id and then by service id. */
    private Map<String, Map<String, DataLocation>> dataLocations(World world) {
        Map<String, Map<String, DataLocation>> byNode = new HashMap<>();
        for (Heartbeat report : world.peerReports(KnownPeers.PRESENCE_TIMEOUT)) {
            if (report.nodeId().isPresent()
                    && report.containers().dataLocations().isPresent()) {
                byNode.put(
                        report.nodeId().get(),
                        report.containers().dataLocations().get());
            }
        }
        nodeId.ifPresent(id -> world.successfulResult(new Query.ListTaskContainers())
                .ifPresent(containers -> byNode.put(id, TaskContainer.dataByService(containers))));
        return byNode;
    }

    /**
     * Returns whether one of the service's nodes went down recently. Only then could a new leader bring the service
     * back; it would not help a service that stopped on healthy nodes or whose nodes were removed.
     */
    private boolean hasJustLostNode(Service service, Instant now) {
        return service.runningOn().stream()
                .map(nodes::get)
                .anyMatch(node -> node != null
                        && node.downSince().isPresent()
                        && now.isBefore(node.downSince().get().plus(RESCHEDULE_TIMEOUT)));
    }

    /**
     * Returns the nodes with a starting task. The result is empty if one of the service's tasks has failed recently,
     * because the new task may never run either.
     */
    public static Set<String> startingNodes(List<SwarmTask> tasks) {
        if (countRecentFailures(tasks) > 0) {
            return Set.of();
        }
        return tasks.stream()
                .filter(task -> task.desiredState() == TaskState.RUNNING && STARTING_STATES.contains(task.state()))
                .flatMap(task -> task.nodeId().stream())
                .collect(Collectors.toSet());
    }

    /** Returns whether the service with these tasks is in a crash loop. */
    public static boolean keepsFailing(List<SwarmTask> tasks) {
        return countRecentFailures(tasks) >= CRASH_LOOP_FAILURES;
    }

    private static long countRecentFailures(List<SwarmTask> tasks) {
        Instant latest = tasks.stream()
                .map(SwarmTask::timestamp)
                .reduce(Instant.EPOCH, BinaryOperator.maxBy(Instant::compareTo));
        return tasks.stream()
                .filter(task -> task.hasFailedSince(latest.minus(RECENT_FAILURE_WINDOW)))
                .count();
    }

    private static Set<String> waitingNodes(List<SwarmTask> tasks) {
        return tasks.stream()
                .filter(task -> task.state() == TaskState.WAITING)
                .map(task -> task.nodeId().orElse(""))
                .collect(Collectors.toSet());
    }

    /** Returns the data nodes of services that no longer exist, whose volumes a new deployment would use again. */
    private Map<String, DataNodes> dataNodesOfRemovedServices(Workload workload) {
        NavigableMap<String, DataNodes> removed = new TreeMap<>(dataNodes);
        for (SwarmService existing : workload.services()) {
            removed.remove(existing.name());
        }
        while (removed.size() > MAX_REMOVED_SERVICES) {
            removed.pollLastEntry();
        }
        return removed;
    }

    /** Returns the updated data nodes of each replicated service with local data. */
    private Map<String, DataNodes> buildDataNodes(
            Workload workload, List<Service> newServices, TaskMap withNewNodes, World world) {
        Map<String, Boolean> hasLocalDataById = new HashMap<>();
        for (Service service : newServices) {
            hasLocalDataById.put(service.spec().id(), service.spec().localData());
        }
        Map<String, String> newHostNames = mapHostNamesTo(withNewNodes);
        UnlistedStarts unlistedStarts = new UnlistedStarts(withNewNodes.dataLocations(world), world.unreadyTaskIds());

        Map<String, DataNodes> result = new TreeMap<>();
        for (SwarmService spec : workload.services()) {
            boolean replicated = spec.mode() instanceof SwarmService.Mode.Replicated;
            // A service that is scaled to zero is not among the new services, so its spec decides.
            boolean hasLocalData = hasLocalDataById.getOrDefault(spec.id(), spec.localData());
            if (replicated && hasLocalData) {
                DataNodes previous =
                        dataNodes.getOrDefault(spec.name(), DataNodes.EMPTY).withRenamedHosts(newHostNames);
                List<SwarmTask> tasks = workload.tasksOf(spec).stream()
                        .filter(task -> task.isOnAnyOf(withNewNodes.nodes.keySet()))
                        .toList();
                DataNodes listed = previous.update(
                        spec, tasks, task -> withNewNodes.hostOf(task.nodeId().orElseThrow()));
                List<String> otherHosts = unlistedStarts
                        .findNodes(spec, tasks)
                        .map(withNewNodes::hostOf)
                        .toList();
                result.put(spec.name(), listed.withDataLeftOn(otherHosts, spec));
            }
        }
        return result;
    }

    /**
     * Maps each host name in this map to the name that the same node has in {@code next}, so that the data nodes follow
     * a host that was renamed, or that is now {@linkplain Node#host named by its id}. If several nodes share a name,
     * the one that this agent observed first decides.
     */
    private Map<String, String> mapHostNamesTo(TaskMap next) {
        Map<String, String> newNames = new HashMap<>();
        nodes.values().stream()
                .filter(node -> next.nodes.containsKey(node.id()))
                .sorted(Comparator.comparing(Node::firstListedAt))
                .forEach(node -> newNames.putIfAbsent(node.host(), next.hostOf(node.id())));
        return newNames;
    }
}
