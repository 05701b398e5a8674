package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.AgentReport;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What ran where under the last leader. The engine does not tell without one.
 *
 * @param nodeId this node's id then; for another id only {@code data} still holds
 * @param nodes by id
 * @param services those that should have tasks, in the order of their names
 * @param data by the name of the service, because a volume outlasts {@code docker stack rm}
 */
public record TaskMap(String nodeId, Map<String, Node> nodes, List<Service> services, Map<String, Homes> data) {

    static final TaskMap NONE = new TaskMap("", Map.of(), List.of(), Map.of());

    /** If a leader has not started a lost node's service in this time, a new leader won't either. */
    private static final Duration REPLACE_TIME = Duration.ofMinutes(10);

    /** The leader may list a node that has left as ready for this long. */
    private static final Duration OLD_ENTRY_LINGERS = Duration.ofMinutes(1);

    private static final Duration RECENT_FAILURE = Duration.ofMinutes(10);
    private static final Set<String> STARTING = Set.of("assigned", "accepted", "preparing", "ready", "starting");
    private static final int MAX_REMOVED_SERVICES = 100;

    /** A node chooses its name, so it may not be fit for a constraint or a shell. */
    private static final Pattern HOST_NAME = Pattern.compile("\\w[\\w.-]{0,252}");

    /**
     * A node of the Swarm.
     *
     * @param host its host's name, which it shares with its entries from before a rejoin; its id if that name is of no use
     * @param address empty if unknown
     * @param active whether it is neither drained nor paused
     * @param listed when this agent first saw the entry
     * @param drained when it was first seen drained
     * @param lost since when the leader has not heard it
     */
    public record Node(
            String id,
            String host,
            String address,
            long version,
            boolean active,
            Instant listed,
            @Nullable Instant drained,
            @Nullable Instant lost) {

        /** A host that joins again at a new address also has two entries, but those are not ready together for long. */
        private boolean isOtherHostWithSameName(Node other, Instant now) {
            // Constraints ignore case.
            if (!host.equalsIgnoreCase(other.host) || address.equals(other.address)) {
                return false;
            }
            Instant together = listed.equals(other.listed)
                    ? listed
                    : Collections.max(List.of(listed, other.listed)).plus(OLD_ENTRY_LINGERS);
            return !now.isBefore(together)
                    && Stream.of(lost, other.lost).allMatch(at -> at == null || at.isAfter(together));
        }

        private Node namedById() {
            return new Node(id, id, address, version, active, listed, drained, lost);
        }
    }

    /**
     * Where a service ran; all by node id.
     *
     * @param nodes where a task ran, also if that node has just been lost
     * @param starting where a task was about to run
     * @param eligible where it may run; null for everywhere
     * @param reported where its data is, as the hosts that ran it last have said; {@code NONE} if they never did
     */
    public record Service(
            SwarmService spec,
            Set<String> nodes,
            Set<String> starting,
            @Nullable Set<String> eligible,
            DataLocation reported) {

        /** {@return whether its constraints allow a node} If it runs where they don't, one of them was misread. */
        public boolean fits(String node) {
            return eligible == null || eligible.contains(node) || (!spec.isPinned() && !eligible.containsAll(nodes));
        }
    }

    /** {@return the {@linkplain Node#host host} of a node; its id if it is not known} */
    public String host(String id) {
        Node node = nodes.get(id);
        return node == null ? id : node.host();
    }

    public Homes homes(Service service) {
        return data.getOrDefault(service.spec().name(), Homes.NONE);
    }

    /** {@return whether a leader could start the service on that node} */
    public boolean mayStart(Service service, String id) {
        Node node = nodes.get(id);
        return node != null && node.active() && service.fits(id);
    }

    /** {@return whether the service runs, on nodes that the leader hears, and no task is about to start} */
    public boolean runs(Service service) {
        return !service.nodes().isEmpty()
                && service.starting().isEmpty()
                && service.nodes().stream().map(nodes::get).allMatch(node -> node != null && node.lost() == null);
    }

    TaskMap after(Question<?> answered, World world) {
        boolean polled = answered instanceof Question.Poll;
        if (!polled && !(answered instanceof Question.Services) && !(answered instanceof Question.Containers)) {
            return this;
        }
        SwarmSnapshot seen = world.engine().withLeader().orElse(null);
        Workload workload = world.value(new Question.Services()).orElse(null);
        if (seen == null || seen.nodes().isEmpty() || workload == null) {
            return this;
        }
        TaskMap next =
                new TaskMap(seen.nodeId(), nodesOf(seen.nodes(), world.now().wall()), services, data);
        if (polled && next.equals(this)) {
            return this;
        }
        List<Service> wanted = next.servicesOf(workload, seen, world);
        next = new TaskMap(next.nodeId, next.nodes, wanted, dataOf(workload, wanted, next));
        return next.equals(this) ? this : next;
    }

    private Map<String, Node> nodesOf(List<SwarmNode> listed, Instant now) {

        Map<String, Node> all = new TreeMap<>();
        for (SwarmNode node : listed) {
            Optional<Node> before = Optional.ofNullable(nodes.get(node.id()));
            all.put(
                    node.id(),
                    new Node(
                            node.id(),
                            node.hostname(),
                            addressOf(node),
                            node.version(),
                            node.isActive(),
                            before.map(Node::listed).orElse(now),
                            node.availability().equals("drain")
                                    ? before.map(Node::drained).orElse(now)
                                    : null,
                            node.isReady() ? null : before.map(Node::lost).orElse(now)));
        }
        List<Node> named = List.copyOf(all.values());
        all.replaceAll((_, node) -> HOST_NAME.matcher(node.host()).matches()
                        && named.stream().noneMatch(other -> node.isOtherHostWithSameName(other, now))
                ? node
                : node.namedById());
        return all;
    }

    /** A force takes the raft address from the entries of the other managers. */
    private String addressOf(SwarmNode node) {
        Node before = nodes.get(node.id());
        return before == null || before.address().isEmpty() || node.isReady() ? node.hostAddress() : before.address();
    }

    private List<Service> servicesOf(Workload workload, SwarmSnapshot seen, World world) {
        Placements placements = Placements.of(workload, seen.nodes());
        Map<String, Set<String>> eligible = placements.eligibleNodes();
        Map<String, Map<String, DataLocation>> reports = dataLocations(world);
        Map<String, Service> known = new HashMap<>();
        services.forEach(service -> known.put(service.spec().id(), service));
        var tasksOf = SwarmTask.byService(workload.tasks());
        List<Service> all = new ArrayList<>();
        for (Placements.Service service : placements.services()) {
            SwarmService spec = service.spec();
            Service before = known.get(spec.id());
            Set<String> running = Set.copyOf(service.nodeIds());
            DataLocation reported = running.stream()
                    .map(node -> reports.getOrDefault(node, Map.of()).get(spec.id()))
                    .filter(Objects::nonNull)
                    .max(Comparator.naturalOrder())
                    .orElse(before == null ? DataLocation.NONE : before.reported());
            boolean fitsHere = eligible.getOrDefault(spec.id(), nodes.keySet()).contains(nodeId)
                    && seen.self().filter(SwarmNode::isActive).isPresent();
            all.add(new Service(
                    spec.brief(hasLocalData(spec, reported, fitsHere), hasFinished(tasksOf.apply(spec))),
                    running.isEmpty()
                                    && before != null
                                    && hasJustLostNode(before, world.now().wall())
                            ? before.nodes()
                            : running,
                    startingNodes(tasksOf.apply(spec)),
                    eligible.get(spec.id()),
                    reported));
        }
        return List.copyOf(all);
    }

    /** Hosts may differ in what they mount. Data is shared if it is so where the service runs, and also here if it could start here. */
    private static boolean hasLocalData(SwarmService spec, DataLocation reported, boolean fitsHere) {
        return switch (reported) {
            case NONE -> spec.localData();
            case SHARED -> spec.localData() && fitsHere;
            case LOCAL -> spec.localData() || spec.template().sharedData();
        };
    }

    /** Swarm does not replace the last task of a set-up step that has completed, so it can't move. */
    private static boolean hasFinished(List<SwarmTask> own) {
        return own.stream().noneMatch(SwarmTask::isWanted)
                && own.stream()
                        .max(Comparator.comparing(SwarmTask::at))
                        .filter(last -> last.state().equals("complete"))
                        .isPresent();
    }

    /** {@return by node id and service id, where the running containers keep their data} */
    private Map<String, Map<String, DataLocation>> dataLocations(World world) {
        Map<String, Map<String, DataLocation>> byNode = new HashMap<>();
        for (AgentReport report : world.heard(Hosts.PRESENT)) {
            if (report.dataLocations() != null) {
                byNode.put(report.nodeId(), report.dataLocations());
            }
        }
        world.value(new Question.Containers()).ifPresent(here -> byNode.put(nodeId, TaskContainer.dataByService(here)));
        return byNode;
    }

    /** A leader would not help a service that stopped on healthy hosts, or whose hosts were removed. */
    private boolean hasJustLostNode(Service service, Instant now) {
        return service.nodes().stream()
                .map(nodes::get)
                .anyMatch(node -> node != null
                        && node.lost() != null
                        && now.isBefore(node.lost().plus(REPLACE_TIME)));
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

    private Map<String, Homes> dataOf(Workload workload, List<Service> wanted, TaskMap next) {
        Map<String, Boolean> local = new HashMap<>();
        wanted.forEach(service -> local.put(service.spec().id(), service.spec().localData()));
        Map<String, String> renamed = new HashMap<>();
        nodes.values().stream()
                .filter(node -> next.nodes.containsKey(node.id()))
                .sorted(Comparator.comparing(Node::listed))
                .forEach(node -> renamed.putIfAbsent(node.host(), next.host(node.id())));
        var tasksOf = SwarmTask.byService(workload.tasks().stream()
                .filter(task -> next.nodes.containsKey(task.nodeId()))
                .toList());
        Map<String, Homes> removed = new TreeMap<>(data);
        Map<String, Homes> all = new TreeMap<>();
        for (SwarmService spec : workload.services()) {
            Homes before = Objects.requireNonNullElse(removed.remove(spec.name()), Homes.NONE);
            if (local.getOrDefault(spec.id(), spec.localData()) && spec.replicas() >= 0) {
                all.put(spec.name(), before.renamed(renamed).after(spec, tasksOf.apply(spec), next::host));
            }
        }
        removed.entrySet().stream().limit(MAX_REMOVED_SERVICES).forEach(old -> all.put(old.getKey(), old.getValue()));
        return all;
    }
}
