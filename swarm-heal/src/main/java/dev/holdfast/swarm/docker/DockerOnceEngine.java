package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerApi.filter;
import static dev.holdfast.swarm.docker.EngineJson.instant;
import static dev.holdfast.swarm.docker.EngineJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.Swarm;
import com.github.dockerjava.api.model.SwarmDispatcherConfig;
import com.github.dockerjava.api.model.SwarmSpec;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.TaskAssignments;
import dev.holdfast.swarm.docker.EngineJson.EngineService;
import dev.holdfast.swarm.docker.EngineJson.EngineTask;
import dev.holdfast.swarm.host.ProcNet;
import dev.holdfast.swarm.once.OnceEngine;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Asks the engine's HTTP API. Managers forward requests about nodes, services and tasks to the leader. */
public final class DockerOnceEngine implements OnceEngine {

    /** Shorter than an election: the next request may find the new leader. */
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private static final Set<String> UNWANTED = Set.of("shutdown", "remove");

    /** In all other states a container may still run: one that breaks a placement rule is "rejected" at once. */
    private static final Set<String> ENDED = Set.of("complete", "shutdown", "failed", "remove");

    /** How long Swarm waits for a task to stop before it starts the replacement anyway, in milliseconds. */
    private static final long OLD_TASK_TIMEOUT_MILLIS = 60_000;

    private static final int NO_SUCH_NODE = 404;

    private final DockerApi api;
    private final Supplier<String> ownNodeId;
    private final StaleLeaderDetector heartbeats;

    public DockerOnceEngine(EngineClient client, Supplier<String> ownNodeId, StaleLeaderDetector heartbeats) {
        this.ownNodeId = ownNodeId;
        this.heartbeats = heartbeats;
        this.api = new DockerApi(client, TIMEOUT);
    }

    @Override
    public @Nullable List<TaskContainer> tasks() {
        return value(api.containers());
    }

    @Override
    public @Nullable TaskAssignments ask(String nodeId, Set<String> serviceIds) {
        List<SwarmService> labelled = services("label", List.of(LABEL));
        Swarm swarm = labelled == null ? null : value(api.get("/swarm", Swarm.class));
        if (labelled == null || swarm == null) {
            return null;
        }
        Map<String, String> services = labelled.stream()
                .filter(SwarmService::once)
                .collect(Collectors.toMap(SwarmService::id, SwarmService::name));
        long heartbeat = Optional.ofNullable(swarm.getSpec())
                .map(SwarmSpec::getDispatcher)
                .map(SwarmDispatcherConfig::getHeartbeatPeriod)
                .orElse(DEFAULT_HEARTBEAT.toNanos());
        long period = Duration.ofNanos(heartbeat).toMillis();
        ApiReply<Node> node = api.get("/nodes/" + nodeId, com.github.dockerjava.api.model.SwarmNode.class)
                .map(found -> new Node(DockerSwarmGateway.node(found).state(), instant(found.getUpdatedAt())));
        if (node instanceof ApiReply.Refused<Node>(int status, String _) && status == NO_SUCH_NODE) {
            return new TaskAssignments("", List.of(), List.of(), Map.of(), services, period);
        }
        Node nodeInfo = value(node);
        List<Task> tasks = tasksOn(nodeId, services.keySet(), serviceIds);
        if (nodeInfo == null || tasks == null || !isLeaderTrusted()) {
            return null;
        }
        List<String> replaced = new ArrayList<>();
        Map<String, Long> replacementDelays = new HashMap<>();
        Map<String, List<Task>> tasksByService = new HashMap<>();
        for (Task old : tasks) {
            if (old.isWanted() || ENDED.contains(old.state())) {
                continue;
            }
            List<Task> wanted = tasksByService
                    .computeIfAbsent(
                            old.service(),
                            id -> Objects.requireNonNullElse(value(tasks(Map.of("service", List.of(id)))), List.of()))
                    .stream()
                    .filter(next -> next.slot() == old.slot() && next.isWanted())
                    .toList();
            // The tasks of a global service replace each other only if it has a single one.
            wanted.stream().filter(_ -> old.slot() != 0 || wanted.size() == 1).forEach(next -> {
                if (next.isRunning()) {
                    replaced.add(old.id());
                } else {
                    // If the leader considers the task ended or had lost the node, it waits only for the
                    // restart delay. A lost node that returned has a newer update time. So has a
                    // demoted leader, and the next leader does not wait either.
                    boolean waits = old.isRunning() && nodeInfo.changed().isBefore(next.created());
                    replacementDelays.put(old.id(), waits ? OLD_TASK_TIMEOUT_MILLIS : next.delayMillis());
                }
            });
        }
        return new TaskAssignments(
                nodeInfo.state(),
                tasks.stream().filter(Task::isWanted).map(Task::id).toList(),
                replaced,
                replacementDelays,
                services,
                period);
    }

    /** A leader that the others have replaced may still answer from memory. */
    private boolean isLeaderTrusted() {
        List<SwarmNode> nodes = value(DockerSwarmGateway.nodes(api, filter("role", "manager")));
        return nodes != null && !heartbeats.isStuck(ownNodeId.get(), nodes);
    }

    /** @param changed on the leader's clock, like all times here */
    private record Node(String state, Instant changed) {}

    /**
     * @param slot 0 for a task of a global service, which has one on every node
     * @param state the last state that its node reported
     */
    private record Task(
            String id, String service, int slot, String desired, String state, Instant created, long delayMillis) {
        boolean isWanted() {
            return !UNWANTED.contains(desired);
        }

        boolean isRunning() {
            return state.equals("running") || state.equals("starting");
        }
    }

    /** Only the tasks that matter are listed, so that the time for an answer does not grow with the Swarm. */
    private @Nullable List<Task> tasksOn(String nodeId, Set<String> labelled, Set<String> others) {
        // The engine refuses a filter that names a removed service.
        List<SwarmService> existing = labelled.containsAll(others) ? List.of() : services("id", List.copyOf(others));
        if (existing == null) {
            return null;
        }
        List<String> ids = Stream.concat(
                        labelled.stream(),
                        existing.stream().map(SwarmService::id).filter(others::contains))
                .distinct()
                .sorted()
                .toList();
        return ids.isEmpty() ? List.of() : value(tasks(Map.of("node", List.of(nodeId), "service", ids)));
    }

    private @Nullable List<SwarmService> services(String name, List<String> values) {
        return value(api.list(
                "/services" + filter(Map.of(name, values)), EngineService.class, DockerServiceGateway::service));
    }

    private ApiReply<List<Task>> tasks(Map<String, List<String>> filters) {
        return api.list(
                "/tasks" + filter(filters),
                EngineTask.class,
                task -> new Task(
                        text(task.getId()),
                        text(task.getServiceId()),
                        task.slot(),
                        task.desired(),
                        task.state(),
                        // As exact as the node's time that it is compared with.
                        instant(task.getCreatedAt()).truncatedTo(ChronoUnit.MILLIS),
                        task.restartDelay().toMillis()));
    }

    @Override
    public List<Endpoint> managers() {
        EngineReplies replies = new EngineReplies(
                api.get("/info", JsonNode.class).then(DockerSwarmGateway::info), new ApiReply.NotAsked<>());
        return OnceEngine.managersOfWorker(SwarmClassifier.classify(replies, 0));
    }

    @Override
    public OptionalLong pid(String container) {
        InspectContainerResponse found =
                value(api.get("/containers/" + container + "/json", InspectContainerResponse.class));
        return found == null || found.getState() == null
                ? OptionalLong.empty()
                : OptionalLong.of(EngineJson.orZero(found.getState().getPidLong()));
    }

    @Override
    public boolean isConnected(List<Endpoint> managers) {
        return ProcNet.anySocket(socket -> isConnected(managers, socket));
    }

    /** Only the port counts: a worker may have joined through a virtual address. One retransmission is normal. */
    static boolean isConnected(List<Endpoint> managers, String[] socket) {
        // Columns: number, local address, remote address, state (01 is established), queues, timer, retransmissions.
        // Timer 04 runs while nothing can be sent, e.g. if this host's firewall blocks it.
        return socket[3].equals("01")
                && managers.stream().anyMatch(manager -> socket[2].endsWith(ProcNet.portSuffix(manager.port())))
                && !socket[5].startsWith("04")
                && socket[6].matches("0+[01]");
    }

    private static <T> @Nullable T value(ApiReply<T> reply) {
        return reply instanceof ApiReply.Ok<T>(T value) ? value : null;
    }
}
