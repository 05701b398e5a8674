package dev.holdfast.swarm.core.cluster;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;

/**
 * A model of the Swarm scheduler: where tasks run now, and on which other nodes they could start. Holdfast uses
 * it to predict which services survive the loss of a host. It applies the filters that Docker documents under
 * "Control service placement": constraints, platforms, reservations and host-mode ports.
 *
 * @param services the services that should have running tasks
 * @param usage what the running tasks take up, by node ID
 */
public record Placements(List<Node> nodes, List<Service> services, Map<String, NodeUsage> usage) {

    public Placements(List<Node> nodes, List<Service> services) {
        this(nodes, services, NodeUsage.add(Map.of(), services));
    }

    /**
     * A node as the scheduler sees it.
     *
     * @param takesTasks whether the node is ready, and neither drained nor paused
     * @param attributes the values that constraints refer to, by keys such as {@code node.labels.disk}
     */
    public record Node(
            String id,
            Optional<String> hostname,
            Optional<String> address,
            boolean takesTasks,
            Map<String, String> attributes,
            Resources resources) {}

    /**
     * A service and the requirements of each of its tasks.
     *
     * @param architectures the CPU architectures that the image supports; empty means all
     * @param nodeIds the node of each running task, so an ID may repeat
     */
    public record Service(
            SwarmService spec,
            List<String> constraints,
            List<String> architectures,
            Resources reserved,
            List<String> nodeIds) {}

    /** The capacity of a node or the reservation of a task, in billionths of a CPU and bytes of memory. */
    public record Resources(long nanoCpus, long memoryBytes) {
        public static final Resources ZERO = new Resources(0, 0);

        Resources plus(Resources other) {
            return new Resources(nanoCpus + other.nanoCpus, memoryBytes + other.memoryBytes);
        }
    }

    /** Builds the model from the services, tasks and nodes that the leader lists. */
    public static Placements of(Workload workload, List<SwarmNode> nodes) {
        List<Service> services = workload.services().stream()
                .filter(SwarmService::wantsTasks)
                .sorted(Comparator.comparing(SwarmService::name))
                .map(spec -> toService(spec, workload.tasksOf(spec)))
                .toList();
        return new Placements(nodes.stream().map(Placements::toNode).toList(), services);
    }

    /** Builds the model for one service, whose tasks compete for room with those of the whole workload. */
    public static Placements ofService(SwarmService service, Workload workload, List<SwarmNode> nodes) {
        Placements alone = of(workload.only(service), nodes);
        return new Placements(alone.nodes, alone.services, workload.usage());
    }

    private static Service toService(SwarmService spec, List<SwarmTask> tasks) {
        List<String> nodeIds = tasks.stream()
                .filter(SwarmTask::isRunning)
                .flatMap(task -> task.nodeId().stream())
                .toList();
        SwarmService.Template template = spec.template();
        return new Service(spec, template.constraints(), template.architectures(), template.reserved(), nodeIds);
    }

    private static Node toNode(SwarmNode node) {
        Map<String, String> attributes = new HashMap<>(node.traits().attributes());
        attributes.put("node.id", node.id());
        node.hostname().ifPresent(name -> attributes.put("node.hostname", name));
        attributes.put("node.role", node.role().label());
        node.address().ifPresent(address -> attributes.put("node.ip", address));
        return new Node(
                node.id(),
                node.hostname(),
                node.address(),
                node.isReady() && node.isActive(),
                attributes,
                node.traits().resources());
    }

    /**
     * Describes the first requirement of the service that the node does not meet. The result is empty if a new task
     * can start there.
     */
    public Optional<String> findUnmetRequirement(Service service, Node node) {
        if (!node.takesTasks()) {
            return Optional.of("a node that is ready and active");
        }
        return findMismatch(service, node, /* ifNotUnderstood= */ false).or(() -> findShortage(service, node));
    }

    /**
     * Returns, by service ID, the IDs of the nodes that the service's constraints and image allow. Services that can
     * run on every node are omitted. A constraint that Holdfast does not understand rules out no node, because a
     * service that seems unable to move would not be pinned to its data.
     */
    public Map<String, Set<String>> eligibleNodes() {
        Map<String, Set<String>> eligible = new HashMap<>();
        for (Service service : services) {
            Set<String> ids = nodes.stream()
                    .filter(node -> findMismatch(service, node, /* ifNotUnderstood= */ true)
                            .isEmpty())
                    .map(Node::id)
                    .collect(Collectors.toSet());
            if (ids.size() < nodes.size()) {
                eligible.put(service.spec().id(), ids);
            }
        }
        return eligible;
    }

    /** Describes the constraint or CPU architecture that rules the node out, whatever else runs there. */
    private static Optional<String> findMismatch(Service service, Node node, boolean ifNotUnderstood) {
        for (String constraint : service.constraints()) {
            if (!Constraint.evaluate(constraint, node.attributes()).orElse(ifNotUnderstood)) {
                return Optional.of(constraint);
            }
        }
        String architecture = toGoArchitecture(node.attributes().getOrDefault("node.platform.arch", ""));
        if (!service.architectures().isEmpty()
                && service.architectures().stream()
                        .map(Placements::toGoArchitecture)
                        .noneMatch(architecture::equals)) {
            return Optional.of("an image for " + architecture);
        }
        return Optional.empty();
    }

    /** Describes the resource or host-mode port that the node's current tasks leave unavailable. */
    private Optional<String> findShortage(Service service, Node node) {
        NodeUsage used = usage.getOrDefault(node.id(), NodeUsage.NONE);
        if (!fits(service, used, node, Resources::memoryBytes) || !fits(service, used, node, Resources::nanoCpus)) {
            return Optional.of("enough free memory and CPU for its reservations");
        }
        return service.spec().ports().stream()
                .filter(used.hostPorts()::contains)
                .map(port -> "port " + port.port())
                .findFirst();
    }

    /** Returns a copy in which one more task of the service takes up room on the node. */
    public Placements withTask(Service service, Node node) {
        Service task = new Service(
                service.spec(), service.constraints(), service.architectures(), service.reserved(), List.of(node.id()));
        return new Placements(nodes, services, NodeUsage.add(usage, List.of(task)));
    }

    private static boolean fits(Service service, NodeUsage used, Node node, ToLongFunction<Resources> amount) {
        long wanted = amount.applyAsLong(service.reserved());

        return wanted == 0 || wanted <= amount.applyAsLong(node.resources()) - amount.applyAsLong(used.reserved());
    }

    /** Converts the kernel's name of an architecture, which nodes report, to Go's name, which images use. */
    private static String toGoArchitecture(String architecture) {
        return switch (architecture) {
            case "x86_64" -> "amd64";
            case "aarch64" -> "arm64";
            default -> architecture;
        };
    }
}
