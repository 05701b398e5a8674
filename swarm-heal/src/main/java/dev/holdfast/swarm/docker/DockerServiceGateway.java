package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerApi.filter;
import static dev.holdfast.swarm.docker.EngineJson.instant;
import static dev.holdfast.swarm.docker.EngineJson.name;
import static dev.holdfast.swarm.docker.EngineJson.orEmpty;
import static dev.holdfast.swarm.docker.EngineJson.orZero;
import static dev.holdfast.swarm.docker.EngineJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.dockerjava.api.model.PortConfig;
import com.github.dockerjava.api.model.ServiceModeConfig;
import com.github.dockerjava.api.model.ServiceRestartCondition;
import com.github.dockerjava.api.model.ServiceUpdateState;
import com.github.dockerjava.api.model.ServiceUpdateStatus;
import com.github.dockerjava.api.model.TaskState;
import com.github.dockerjava.api.model.TaskStatus;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Daemon;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.docker.EngineJson.EngineService;
import dev.holdfast.swarm.docker.EngineJson.EngineTask;
import java.net.HttpURLConnection;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Services, tasks and their containers from the engine's HTTP API. */
public final class DockerServiceGateway implements ServiceGateway {

    /** Leaves out ended tasks. The engine keeps five of them for each running task. */
    private static final String ONLY_WANTED_TASKS = filter(Map.of("desired-state", List.of("ready", "running")));

    /** A force waits for the calls that keep unnamed volumes, so they get little time. */
    private static final Duration KEEP_TIMEOUT = Duration.ofSeconds(5);

    /** An update setting that is replaced while a service is pinned. A label remembers that. */
    private record UpdateOverride(String field, String unsafe, String safe) {
        String label() {
            return SwarmService.PIN + "." + unsafe;
        }
    }

    /**
     * To Swarm, a pin is an update. With start-first, a waiting task from before the pin stays until a pinned one runs, and may start on
     * any host meanwhile. A rollback would remove the pin as soon as a task fails.
     */
    private static final List<UpdateOverride> WHILE_PINNED = List.of(
            new UpdateOverride("Order", "start-first", "stop-first"),
            new UpdateOverride("FailureAction", "rollback", "pause"));

    private final DockerApi api;
    /** Set when the task history is too large to read. Then only wanted tasks are read. */
    private volatile boolean historyIsLong;

    /** The file that the engine reads at its next start; null if unknown. */
    private final @Nullable Path settingsFile;

    public DockerServiceGateway(EngineClient client) {

        this.settingsFile = client.dockerHost().toString().matches("unix://(/var)?/run/docker\\.sock")
                ? Path.of("/etc/docker/daemon.json")
                : null;
        this.api = new DockerApi(client, DockerApi.READ_TIMEOUT);
    }

    @Override
    public ApiReply<List<SwarmService>> services() {
        Mounts mounts = Mounts.ofThisHost(api);
        return api.list("/services", EngineService.class, service -> service(service, mounts.of(service)));
    }

    @Override
    public ApiReply<List<Claimant>> claimants() {
        return DockerClaimants.read(api);
    }

    @Override
    public ApiReply<String> pin(String serviceId, String host) {
        Supplier<ApiReply<String>> pin =
                () -> api.update("/services/" + serviceId, "&registryAuthFrom=spec", spec -> addPin(spec, host));
        ApiReply<String> reply = pin.get();
        // The agent and its watchdog may both try. The second finds nothing left to change.
        return reply instanceof ApiReply.Refused<String> ? pin.get() : reply;
    }

    static void addPin(ObjectNode spec, String host) {
        removePin(spec);
        spec.withObject("/Labels").put(SwarmService.PIN, host);
        spec.withArray("/TaskTemplate/Placement/Constraints").add(SwarmService.constraintFor(host));
        for (UpdateOverride setting : WHILE_PINNED) {
            if (text(spec.path("UpdateConfig"), setting.field()).equals(setting.unsafe())) {
                spec.withObject("/UpdateConfig").put(setting.field(), setting.safe());
                spec.withObject("/Labels").put(setting.label(), "suspended");
            }
        }
    }

    @Override
    public ApiReply<String> unpin(String serviceId) {
        return api.update("/services/" + serviceId, "&registryAuthFrom=spec", DockerServiceGateway::removePin);
    }

    /** Undoes {@link #addPin}. A second constraint of the same text is the user's. */
    static void removePin(ObjectNode spec) {
        for (UpdateOverride setting : WHILE_PINNED) {
            if (spec.path("Labels") instanceof ObjectNode labels && labels.remove(setting.label()) != null) {
                spec.withObject("/UpdateConfig").put(setting.field(), setting.unsafe());
            }
        }
        JsonNode host = spec.path("Labels") instanceof ObjectNode labels ? labels.remove(SwarmService.PIN) : null;
        if (host != null && spec.at("/TaskTemplate/Placement/Constraints") instanceof ArrayNode all) {
            all.remove(all.valueStream()
                    .map(JsonNode::asText)
                    .toList()
                    .lastIndexOf(SwarmService.constraintFor(host.asText())));
            if (all.isEmpty()) {
                spec.withObject("/TaskTemplate/Placement").remove("Constraints");
            }
        }
    }

    @Override
    public ApiReply<List<SwarmTask>> tasks() {
        ApiReply<List<SwarmTask>> tasks = tasks(api, historyIsLong ? ONLY_WANTED_TASKS : "");
        if (!historyIsLong
                && tasks instanceof ApiReply.Failed<?> failed
                && failed.fault() == ConnectionFault.TOO_LARGE) {
            historyIsLong = true;
            return tasks(api, ONLY_WANTED_TASKS);
        }
        return tasks;
    }

    @Override
    public boolean listsEndedTasks() {
        return !historyIsLong;
    }

    static ApiReply<List<SwarmTask>> tasks(DockerApi api, String filter) {
        return api.list("/tasks" + filter, EngineTask.class, DockerServiceGateway::task)
                .map(DockerServiceGateway::inOrder);
    }

    record ListedTask(Instant created, SwarmTask task) {}

    /** Thousands of tasks share a few ids and errors, so those are interned. */
    static ListedTask task(EngineTask task) {
        // People run a task periodically by giving it a long restart delay.
        boolean waits = task.restartDelay().toMinutes() > 0 && task.getDesiredState() == TaskState.READY;
        return new ListedTask(
                instant(task.getCreatedAt()),
                new SwarmTask(
                        text(task.getId()),
                        text(task.getServiceId()).intern(),
                        text(task.getNodeId()).intern(),
                        task.slot(),
                        task.desired(),
                        waits ? "waiting" : task.state(),
                        TaskErrors.summary(text(task.status().map(TaskStatus::getErr)))
                                .intern(),
                        instant(text(task.status().map(TaskStatus::getTimestamp))),
                        addresses(task.attachments)));
    }

    /**
     * A node that restarts reports its ended tasks again, with new times and in any order. So each task gets a time before
     * that of the task that replaced it.
     */
    static List<SwarmTask> inOrder(List<ListedTask> list) {
        List<ListedTask> newestFirst = new ArrayList<>(list);
        newestFirst.sort(Comparator.comparing(ListedTask::created).reversed());
        Map<String, Instant> replacedAt = new HashMap<>();
        List<SwarmTask> tasks = new ArrayList<>();
        for (ListedTask listed : newestFirst) {
            SwarmTask task = listed.task();
            String slot = task.serviceId() + " " + task.slotKey();
            Instant at = earlier(task.at(), replacedAt.getOrDefault(slot, Instant.MAX));
            replacedAt.put(slot, earlier(at, listed.created()).minusNanos(1));
            tasks.add(task.withTime(at));
        }
        return List.copyOf(tasks);
    }

    private static Instant earlier(Instant one, Instant other) {
        return one.isBefore(other) ? one : other;
    }

    private static Map<String, String> addresses(JsonNode attachments) {
        Map<String, String> addresses = new HashMap<>();
        for (JsonNode attachment : attachments) {
            JsonNode network = attachment.path("Network");
            String address = attachment.path("Addresses").path(0).asText("").replaceFirst("/.*", "");
            boolean overlay = text(network.path("DriverState"), "Name").equals("overlay");
            if (overlay
                    && !address.isEmpty()
                    && !network.path("Spec").path("Ingress").asBoolean()) {
                addresses.put(text(network, "ID").intern(), address);
            }
        }
        return addresses;
    }

    @Override
    public ApiReply<List<LoadBalancer>> loadBalancers(String nodeAddress) {
        return OverlayNetworks.loadBalancers(api, nodeAddress);
    }

    @Override
    public ApiReply<Set<String>> gossipPeers() {
        return OverlayNetworks.gossipPeers(api);
    }

    @Override
    public List<CheckResult> checkStandalone() {
        return StandaloneContainers.check(api);
    }

    @Override
    public ApiReply<List<StandaloneContainer>> standalone() {
        return StandaloneContainers.inspect(
                api,
                container -> new StandaloneContainer(
                        text(container.getId()),
                        StandaloneContainers.name(container),
                        !"exited".equals(StandaloneContainers.state(container).getStatus()),
                        StandaloneContainers.startsWithDaemon(container),
                        instant(StandaloneContainers.state(container).getStartedAt())));
    }

    @Override
    public ApiReply<Daemon> daemon() {
        return DockerDaemon.read(api, settingsFile);
    }

    @Override
    public ApiReply<String> stop(String containerId) {
        return api.command("POST", "/containers/" + containerId + "/stop", null);
    }

    @Override
    public ApiReply<String> start(String containerId) {
        return api.command("POST", "/containers/" + containerId + "/start", null);
    }

    @Override
    public ApiReply<String> refresh(String serviceId) {
        return api.replaceTasks(serviceId);
    }

    @Override
    public ApiReply<List<TaskContainer>> containers() {
        return api.containers();
    }

    @Override
    public ApiReply<String> keepVolumes(TaskContainer task) {
        DockerApi quick = new DockerApi(api.client(), KEEP_TIMEOUT);
        String name = "holdfast-kept-%s-%.12s".formatted(task.service(), task.container());
        return quick.get("/containers/" + task.container() + "/json", JsonNode.class)
                .then(original -> {
                    ObjectNode body = EngineJson.JSON.createObjectNode().put("Image", text(original, "Image"));
                    // If somebody starts this container, it must not write beside the service's new task.
                    body.putArray("Entrypoint").add("/holdfast-only-keeps-volumes");
                    // Each volume is mounted by name, because VolumesFrom protects only those that the image declares.
                    ArrayNode mounts = body.putObject("HostConfig")
                            .put("NetworkMode", "none")
                            .putArray("Mounts");
                    for (JsonNode mount : original.path("Mounts")) {
                        if (Mounts.isUnnamed(text(mount, "Name"))) {
                            mounts.addObject()
                                    .put("Type", "volume")
                                    .put("Source", text(mount, "Name"))
                                    .put("Target", text(mount, "Destination"));
                        }
                    }
                    String removal = "docker rm -v " + name + " && docker volume rm "
                            + String.join(" ", mounts.findValuesAsText("Source"));
                    body.putObject("Labels").put(KEPT_LABEL, removal);
                    ApiReply<String> reply = quick.command("POST", "/containers/create?name=" + name, body);
                    boolean keptBefore = reply instanceof ApiReply.Refused<String>(int status, String _)
                            && status == HttpURLConnection.HTTP_CONFLICT;
                    return keptBefore ? new ApiReply.Ok<>(removal) : reply.map(_ -> removal);
                });
    }

    static SwarmService service(EngineService service, DataLocation data) {
        Map<String, String> labels = new HashMap<>(orEmpty(service.spec().getLabels()));
        labels.keySet().removeIf(name -> !name.startsWith("holdfast."));
        labels.compute(
                SwarmService.CLAIM,
                (_, _) -> orEmpty(service.container().getLabels()).get(Claimant.LABEL));
        for (String name : List.of(SwarmService.DATA, SwarmService.ESSENTIAL)) {
            labels.computeIfAbsent(name, orEmpty(service.container().getLabels())::get);
        }
        List<SwarmService.PublishedPort> ports = orEmpty(service.endpoint().getPorts()).stream()
                .filter(port -> port.getPublishedPort() > 0)
                .map(port -> new SwarmService.PublishedPort(
                        name(Optional.ofNullable(port.getProtocol())),
                        port.getPublishedPort(),
                        port.getPublishMode() != PortConfig.PublishMode.host))
                .toList();
        Optional<ServiceUpdateState> update =
                Optional.ofNullable(service.getUpdateStatus()).map(ServiceUpdateStatus::getState);
        return new SwarmService(
                text(service.getId()),
                text(service.spec().getName()),
                replicas(service),
                labels,
                ports,
                service.getVersion() == null ? 0 : orZero(service.getVersion().getIndex()),
                update.isPresent() && !name(update).endsWith("completed") && !service.lastUpdateWasPin(),
                data == DataLocation.LOCAL,
                service.restart().getCondition() == ServiceRestartCondition.NONE,
                DockerPlacements.template(service, data));
    }

    /** The model knows no jobs. A mode of a newer engine counts as one too, so its tasks are left alone. */
    static int replicas(EngineService service) {
        ServiceModeConfig mode = Objects.requireNonNullElseGet(service.spec().getMode(), ServiceModeConfig::new);
        if (mode.getReplicated() != null) {
            return Math.clamp(mode.getReplicated().getReplicas(), 0, Integer.MAX_VALUE);
        }
        return mode.getGlobal() != null ? SwarmService.GLOBAL : SwarmService.JOB;
    }
}
