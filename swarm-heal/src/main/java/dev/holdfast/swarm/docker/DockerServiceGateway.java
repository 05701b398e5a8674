package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerApi.filter;
import static dev.holdfast.swarm.docker.DockerApi.items;
import static dev.holdfast.swarm.docker.DockerApi.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.cluster.CheckResult;
import dev.holdfast.swarm.cluster.LoadBalancer;
import dev.holdfast.swarm.cluster.Placements;
import dev.holdfast.swarm.cluster.StandaloneContainer;
import dev.holdfast.swarm.cluster.SwarmService;
import dev.holdfast.swarm.cluster.SwarmTask;
import dev.holdfast.swarm.cluster.TaskContainer;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Services, tasks and their containers from the engine's HTTP API. */
public final class DockerServiceGateway implements ServiceGateway {

    /** Longer than a failing DNS look-up. */
    private static final Duration EXEC_TIMEOUT = Duration.ofSeconds(20);

    /** Free memory needed to start a command in a container, in bytes. */
    private static final long EXEC_MEMORY_BYTES = 32L << 20;

    private static final long EXEC_PROCESSES = 16;

    /** Leaves out ended tasks. The engine keeps five of them for each running task. */
    private static final String ONLY_WANTED_TASKS = filter(Map.of("desired-state", List.of("ready", "running")));

    private final DockerApi api;
    private final DockerApi execApi;
    /** Set when the task history does not fit in memory. Then only wanted tasks are read. */
    private volatile boolean historyIsLong;

    private final Predicate<String> frozen;

    /** The file that the engine reads at its next start; null if unknown. */
    private final @Nullable Path settingsFile;

    /** Connects at the first call; {@code DOCKER_TLS_VERIFY} and {@code DOCKER_CERT_PATH} are honoured. */
    public DockerServiceGateway(URI dockerHost) {
        this(dockerHost, _ -> false);
    }

    /** @param frozen whether a container, by its id, is frozen; it then does not count as running */
    public DockerServiceGateway(URI dockerHost, Predicate<String> frozen) {
        this.frozen = frozen;
        this.settingsFile = dockerHost.toString().matches("unix://(/var)?/run/docker\\.sock")
                ? Path.of("/etc/docker/daemon.json")
                : null;
        this.api = new DockerApi(dockerHost, DockerApi.READ_TIMEOUT);
        this.execApi = new DockerApi(dockerHost, EXEC_TIMEOUT);
    }

    @Override
    public ApiReply<List<SwarmService>> services() {
        return api.get("/services", list -> items(list, DockerServiceGateway::service));
    }

    @Override
    public ApiReply<Placements> placements() {
        return DockerPlacements.read(api, Map.of());
    }

    @Override
    public ApiReply<List<SwarmTask>> tasks() {
        ApiReply<List<SwarmTask>> tasks = tasks(historyIsLong ? ONLY_WANTED_TASKS : "");
        if (!historyIsLong && DockerApi.isTooLong(tasks)) {
            historyIsLong = true;
            return tasks(ONLY_WANTED_TASKS);
        }
        return tasks;
    }

    @Override
    public boolean listsEndedTasks() {
        return !historyIsLong;
    }

    private ApiReply<List<SwarmTask>> tasks(String filter) {
        return api.get("/tasks" + filter, DockerServiceGateway::inOrder);
    }

    /**
     * A node that restarts reports its ended tasks again, with new times and in any order. So each task gets a time before
     * that of the task that replaced it.
     */
    static List<SwarmTask> inOrder(JsonNode list) {
        List<JsonNode> newestFirst = new ArrayList<>(items(list, task -> task));
        newestFirst.sort(Comparator.comparing((JsonNode task) -> instant(text(task, "CreatedAt")))
                .reversed());
        Map<String, Instant> replacedAt = new HashMap<>();
        List<SwarmTask> tasks = new ArrayList<>();
        for (JsonNode task : newestFirst) {
            int slot = task.path("Slot").asInt(0);
            String slotKey = text(task, "ServiceID") + " " + (slot == 0 ? text(task, "NodeID") : slot);
            Instant at = earlier(
                    instant(text(task.path("Status"), "Timestamp")), replacedAt.getOrDefault(slotKey, Instant.MAX));
            replacedAt.put(
                    slotKey, earlier(at, instant(text(task, "CreatedAt"))).minusNanos(1));
            tasks.add(new SwarmTask(
                    text(task, "ID"),
                    text(task, "ServiceID"),
                    text(task, "NodeID"),
                    slot,
                    text(task, "DesiredState"),
                    state(task),
                    text(task.path("Status"), "Err"),
                    at,
                    addresses(task.path("NetworksAttachments"))));
        }
        return List.copyOf(tasks);
    }

    private static Instant earlier(Instant one, Instant other) {
        return one.isBefore(other) ? one : other;
    }

    /** People run a task periodically by giving it a long restart delay. */
    private static String state(JsonNode task) {
        boolean periodic =
                Duration.ofNanos(task.at("/Spec/RestartPolicy/Delay").asLong()).toMinutes() > 0;
        return periodic && text(task, "DesiredState").equals("ready") ? "waiting" : text(task.path("Status"), "State");
    }

    static Instant instant(String text) {
        try {
            return Instant.parse(text);
        } catch (DateTimeParseException e) {
            return Instant.EPOCH;
        }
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
                addresses.put(text(network, "ID"), address);
            }
        }
        return addresses;
    }

    @Override
    public ApiReply<String> runInside(String containerId, String script, List<String> arguments) {
        if (!(api.get("/containers/" + containerId + "/stats?stream=false&one-shot=true", DockerServiceGateway::hasRoom)
                        instanceof ApiReply.Ok<Boolean>(Boolean room))
                || !room) {
            return new ApiReply.NotAsked<>();
        }
        ObjectNode body =
                DockerApi.JSON.createObjectNode().put("AttachStdout", true).put("Tty", true);
        ArrayNode command = body.putArray("Cmd").add("sh").add("-c").add(script).add("sh");
        arguments.forEach(command::add);
        return execApi.post("/containers/" + containerId + "/exec", body, created -> text(created, "Id"))
                        instanceof ApiReply.Ok<String>(String id)
                ? execApi.postForText(
                        "/exec/" + id + "/start",
                        DockerApi.JSON.createObjectNode().put("Tty", true))
                : new ApiReply.NotAsked<>();
    }

    /**
     * {@return whether a container can run one more command within its limits} A check must not cause an out-of-memory
     * kill.
     */
    static boolean hasRoom(JsonNode stats) {
        JsonNode memory = stats.path("memory_stats");
        JsonNode cache = memory.path("stats");
        long used = memory.path("usage").asLong()
                - cache.path("total_inactive_file")
                        .asLong(cache.path("inactive_file").asLong());
        JsonNode processes = stats.path("pids_stats");
        return isFree(memory.path("limit"), used, EXEC_MEMORY_BYTES)
                && isFree(processes.path("limit"), processes.path("current").asLong(), EXEC_PROCESSES);
    }

    /** A limit that is missing, 0 or too large for a long means unlimited. */
    private static boolean isFree(JsonNode limit, long used, long needed) {
        return !limit.canConvertToLong() || limit.asLong() == 0 || limit.asLong() - used >= needed;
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
    public ApiReply<String> standaloneRisk() {
        return RestartRisk.ofStandalone(api);
    }

    @Override
    public ApiReply<String> startRisk() {
        return RestartRisk.ofStart(api, settingsFile);
    }

    @Override
    public ApiReply<String> slowStopRisk() {
        return RestartRisk.ofSlowStop(api);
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
                        text(container, "Id"),
                        StandaloneContainers.name(container),
                        !text(container.path("State"), "Status").equals("exited"),
                        RestartRisk.isMeantToRun(container),
                        instant(text(container.path("State"), "StartedAt"))));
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
    public ApiReply<String> engineRestartRisk() {
        return standaloneRisk().then(risk -> risk.isEmpty() ? RestartRisk.ofTasks(api) : new ApiReply.Ok<>(risk));
    }

    @Override
    public ApiReply<String> dataRisk(String serviceId) {
        return RestartRisk.ofData(api, serviceId);
    }

    @Override
    public ApiReply<List<TaskContainer>> allContainers() {
        return api.containers();
    }

    @Override
    public ApiReply<List<TaskContainer>> containers() {
        return api.containers()
                .then(all -> new ApiReply.Ok<>(all.stream()
                        .filter(container -> !frozen.test(container.container()))
                        .toList()));
    }

    @Override
    public void close() {
        api.close();
        execApi.close();
    }

    static SwarmService service(JsonNode service) {
        JsonNode spec = service.path("Spec");
        Map<String, String> labels = new HashMap<>();
        spec.path("Labels")
                .properties()
                .forEach(label -> labels.put(label.getKey(), label.getValue().asText("")));
        // The label also counts where only the containers have it.
        if (SwarmService.isOn(text(spec.at("/TaskTemplate/ContainerSpec/Labels"), "holdfast.once"))) {
            labels.put("holdfast.once", "true");
        }
        List<SwarmService.PublishedPort> ports = new ArrayList<>();
        for (JsonNode port : service.path("Endpoint").path("Ports")) {
            int published = port.path("PublishedPort").asInt(0);
            if (published > 0) {
                ports.add(new SwarmService.PublishedPort(
                        text(port, "Protocol"),
                        published,
                        !text(port, "PublishMode").equals("host")));
            }
        }
        String update = text(service.path("UpdateStatus"), "State");
        return new SwarmService(
                text(service, "ID"),
                text(spec, "Name"),
                replicas(spec.path("Mode")),
                labels,
                ports,
                service.path("Version").path("Index").asLong(),
                !update.isEmpty() && !update.endsWith("completed"),
                RestartRisk.hasLocalData(spec),
                text(spec.at("/TaskTemplate/RestartPolicy"), "Condition").equals("none"));
    }

    static int replicas(JsonNode mode) {
        if (mode.has("Global")) {
            return SwarmService.GLOBAL;
        }
        if (mode.has("ReplicatedJob") || mode.has("GlobalJob")) {
            return SwarmService.JOB;
        }
        return mode.path("Replicated").path("Replicas").asInt(0);
    }
}
