package dev.holdfast.swarm.core.cluster;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Where the tasks of a Swarm run, and where else its scheduler could start them. It follows the filters that Docker documents under "Control
 * service placement": constraints, platforms, reservations and ports in host mode. Pure.
 *
 * @param services those that should have running tasks
 */
public record Placements(List<Node> nodes, List<Service> services) {

    private static final Pattern CONSTRAINT = Pattern.compile("\\s*(\\S+?)\\s*([=!])=\\s*(.*?)\\s*");

    /**
     * A node of the Swarm.
     *
     * @param takesTasks whether it is ready, and neither drained nor paused
     * @param attributes what constraints refer to, for example {@code node.labels.disk}
     */
    public record Node(
            String id,
            String hostname,
            String address,
            boolean takesTasks,
            Map<String, String> attributes,
            Resources resources) {}

    /**
     * A service and what each of its tasks needs.
     *
     * @param architectures for which its image exists; empty means all
     * @param nodeIds one item for each running task
     */
    public record Service(
            SwarmService spec,
            List<String> constraints,
            List<String> architectures,
            Resources reserved,
            List<String> nodeIds) {}

    /** What a node has or a task reserves: billionths of a CPU, and bytes of memory. */
    public record Resources(long nanoCpus, long memoryBytes) {
        public static final Resources NONE = new Resources(0, 0);
    }

    /** {@return the placements in a leader's lists} */
    public static Placements of(Workload workload, List<SwarmNode> nodes) {
        var tasksOf = SwarmTask.byService(workload.tasks());
        return new Placements(
                nodes.stream().map(Placements::node).toList(),
                workload.services().stream()
                        .filter(SwarmService::wantsTasks)
                        .sorted(Comparator.comparing(SwarmService::name))
                        .map(spec -> new Service(
                                spec,
                                spec.template().constraints(),
                                spec.template().architectures(),
                                spec.template().reserved(),
                                tasksOf.apply(spec).stream()
                                        .filter(SwarmTask::isRunning)
                                        .map(SwarmTask::nodeId)
                                        .toList()))
                        .toList());
    }

    private static Node node(SwarmNode node) {
        Map<String, String> attributes = new HashMap<>(node.traits().attributes());
        attributes.putAll(Map.of(
                "node.id",
                node.id(),
                "node.hostname",
                node.hostname(),
                "node.role",
                node.role(),
                "node.ip",
                node.address()));
        return new Node(
                node.id(),
                node.hostname(),
                node.address(),
                node.isReady() && node.isActive(),
                attributes,
                node.traits().resources());
    }

    /** {@return why a new task of the service can't start on the node; empty if it can} */
    public Optional<String> obstacle(Service service, Node node) {
        if (!node.takesTasks()) {
            return Optional.of("a node that is ready and active");
        }
        return mismatch(service, node).or(() -> shortage(service, node));
    }

    /** {@return for each service that can't run everywhere, the nodes that its constraints and its image allow; all by id} */
    public Map<String, Set<String>> eligibleNodes() {
        Map<String, Set<String>> eligible = new HashMap<>();
        for (Service service : services) {
            Set<String> ids = nodes.stream()
                    .filter(node -> mismatch(service, node).isEmpty())
                    .map(Node::id)
                    .collect(Collectors.toSet());
            if (ids.size() < nodes.size()) {
                eligible.put(service.spec().id(), ids);
            }
        }
        return eligible;
    }

    private static Optional<String> mismatch(Service service, Node node) {
        for (String constraint : service.constraints()) {
            if (!holds(constraint, node)) {
                return Optional.of(constraint);
            }
        }
        String architecture = goName(node.attributes().getOrDefault("node.platform.arch", ""));
        if (!service.architectures().isEmpty()
                && service.architectures().stream().map(Placements::goName).noneMatch(architecture::equals)) {
            return Optional.of("an image for " + architecture);
        }
        return Optional.empty();
    }

    private Optional<String> shortage(Service service, Node node) {
        List<Service> tasks = services.stream()
                .flatMap(other ->
                        other.nodeIds().stream().filter(node.id()::equals).map(_ -> other))
                .toList();
        if (!fits(service, tasks, node, Resources::memoryBytes) || !fits(service, tasks, node, Resources::nanoCpus)) {
            return Optional.of("the memory and CPUs that it reserves");
        }
        return service.spec().ports().stream()
                .filter(port -> !port.ingress()
                        && tasks.stream().anyMatch(task -> task.spec().ports().contains(port)))
                .map(port -> "port " + port.port())
                .findFirst();
    }

    /** {@return a copy with one more task of that service on that node} */
    public Placements withTask(Service service, Node node) {
        Service task = new Service(
                service.spec(), service.constraints(), service.architectures(), service.reserved(), List.of(node.id()));
        return new Placements(
                nodes, Stream.concat(services.stream(), Stream.of(task)).toList());
    }

    private static boolean fits(Service service, List<Service> tasks, Node node, ToLongFunction<Resources> amount) {
        long wanted = amount.applyAsLong(service.reserved());
        long used = tasks.stream().map(Service::reserved).mapToLong(amount).sum();
        return wanted == 0 || wanted <= amount.applyAsLong(node.resources()) - used;
    }

    /** Swarm ignores case, except in the name of a label. */
    private static boolean holds(String constraint, Node node) {
        Matcher parts = CONSTRAINT.matcher(constraint);
        if (!parts.matches()) {
            return false;
        }
        String lower = parts.group(1).toLowerCase(Locale.ROOT);
        int label = lower.contains(".labels.") ? lower.indexOf(".labels.") + ".labels.".length() : lower.length();
        String value = node.attributes()
                .getOrDefault(lower.substring(0, label) + parts.group(1).substring(label), "");
        return value.equalsIgnoreCase(parts.group(3)) == parts.group(2).equals("=");
    }

    /** Nodes use the kernel's names, images use Go's. */
    private static String goName(String architecture) {
        return switch (architecture) {
            case "x86_64" -> "amd64";
            case "aarch64" -> "arm64";
            default -> architecture;
        };
    }
}
