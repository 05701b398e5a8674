package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerApi.filter;
import static dev.holdfast.swarm.docker.DockerJson.instant;
import static dev.holdfast.swarm.docker.DockerJson.name;
import static dev.holdfast.swarm.docker.DockerJson.orEmpty;
import static dev.holdfast.swarm.docker.DockerJson.orZero;
import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.Image;
import com.github.dockerjava.api.model.PortConfig;
import com.github.dockerjava.api.model.ServiceModeConfig;
import com.github.dockerjava.api.model.ServiceRestartCondition;
import com.github.dockerjava.api.model.ServiceUpdateState;
import com.github.dockerjava.api.model.ServiceUpdateStatus;
import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.DuplicateAddress;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.OverlayNetwork;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.docker.DockerJson.ServiceModel;
import dev.holdfast.swarm.docker.DockerJson.TaskModel;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;

/**
 * Implements {@link ServiceGateway} with the Docker HTTP API. It converts services to Holdfast's model, and
 * leaves tasks to {@link TaskLister} and pins to {@link DockerPins}.
 */
public final class DockerServiceGateway implements ServiceGateway {

    /** The timeout of {@link #keepVolumes}. It is short because the repair of the Swarm waits for these calls. */
    private static final Duration KEEP_VOLUMES_TIMEOUT = Duration.ofSeconds(5);

    /** How long {@link #unpin} waits for Swarm to decide on the tasks, which normally takes milliseconds. */
    private static final Duration UNPIN_TIMEOUT = Duration.ofSeconds(3);

    private final DockerApi api;
    private final DaemonInspector daemonInspector;
    private final LocalVolumes volumes;
    private final TaskLister tasks;
    private final DockerClaimants claimants = new DockerClaimants();

    public DockerServiceGateway(DockerConnection client) {
        this.api = new DockerApi(client, DockerApi.READ_TIMEOUT);
        this.daemonInspector = new DaemonInspector(api);
        this.volumes = new LocalVolumes(api);
        this.tasks = new TaskLister(api, TaskLister.LONG_HISTORY);
    }

    @Override
    public ApiReply<List<SwarmService>> listServices() {
        MountClassifier mounts = volumes.newClassifier();
        AtomicInteger count = new AtomicInteger();
        return api.listUntil(
                        _ -> count.incrementAndGet() > Workload.MAX_SERVICES,
                        "/services",
                        ServiceModel.class,
                        service -> toService(service, mounts.classify(service), mounts.dataSources(service)))
                .flatMap(services -> requireAtMost(Workload.MAX_SERVICES, count.get(), "services", services));
    }

    /** Rejects a list that was abandoned at the limit, because a part of the Swarm must not pass for all of it. */
    static <T> ApiReply<T> requireAtMost(int limit, int count, String objects, T list) {
        return count > limit
                ? new ApiReply.Failed<>(
                        ConnectionFault.SWARM_TOO_LARGE, "the Swarm has more than " + limit + " " + objects)
                : new ApiReply.Ok<>(list);
    }

    @Override
    public ApiReply<List<Claimant>> listClaimants(List<String> proxies) {
        return claimants.read(api, proxies);
    }

    @Override
    public ApiReply<String> pin(String serviceId, String host) {
        return api.updateService(serviceId, spec -> DockerPins.addPin(spec, host));
    }

    @Override
    public ApiReply<String> unpin(String serviceId) {
        AtomicBoolean startsFirst = new AtomicBoolean();
        ApiReply<String> reply = api.updateService(serviceId, spec -> startsFirst.set(DockerPins.beginRemoval(spec)));
        if (!startsFirst.get() || !(reply instanceof ApiReply.Ok<String>)) {
            return reply;
        }
        // The pin's label stays until the update order is restored, so that an interrupted removal is repeated.
        if (!ServiceRollout.await(new ServiceRollout(api, serviceId)::isUpToDate, UNPIN_TIMEOUT)) {
            return new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "Swarm is still replacing the service's tasks");
        }
        return api.updateService(serviceId, DockerPins::finishRemoval);
    }

    @Override
    public ApiReply<List<SwarmTask>> listTasks(List<SwarmService> services) {
        return tasks.list(services);
    }

    /**
     * {@inheritDoc}
     *
     * <p>This uses the internal filter {@code _up-to-date}, with which Docker's CLI shows the progress of an update.
     * SwarmKit's {@code ListTasks} implements it with {@code IsTaskDirty}.
     */
    @Override
    public ApiReply<Set<String>> listUpToDateTasks(String nodeId) {
        String path = "/tasks"
                + filter(Map.of(
                        "node",
                        List.of(nodeId),
                        "desired-state",
                        List.of("ready", "running"),
                        "_up-to-date",
                        List.of("true")));
        return api.list(path, TaskModel.class, task -> text(task.getId())).map(Set::copyOf);
    }

    @Override
    public boolean listsEndedTasks() {
        return tasks.listsEndedTasks();
    }

    @Override
    public ApiReply<List<LoadBalancer>> listLoadBalancers(Optional<String> nodeAddress) {
        return OverlayNetworks.listLoadBalancers(api, nodeAddress);
    }

    @Override
    public ApiReply<List<OverlayNetwork>> listOverlayNetworks() {
        return OverlayNetworks.list(api);
    }

    @Override
    public ApiReply<Set<String>> listGossipPeers() {
        return OverlayNetworks.listGossipPeers(api);
    }

    @Override
    public ApiReply<List<DuplicateAddress>> listDuplicateAddresses() {
        return DuplicateAddresses.list(api);
    }

    @Override
    public List<CheckResult> checkStandaloneContainers() {
        return StandaloneContainers.check(api);
    }

    @Override
    public ApiReply<List<StandaloneContainer>> listStandaloneContainers() {
        return StandaloneContainers.inspect(
                api,
                InspectContainerResponse.class,
                container -> new StandaloneContainer(
                        text(container.getId()),
                        StandaloneContainers.name(container),
                        !"exited".equals(StandaloneContainers.state(container).getStatus()),
                        StandaloneContainers.startsWithDaemon(container),
                        StandaloneContainers.awaitsNetwork(container),
                        StandaloneContainers.hasAttachTimedOut(container),
                        instant(StandaloneContainers.state(container).getStartedAt()),
                        Optional.of(StandaloneContainers.isAutoRemoved(container))));
    }

    @Override
    public ApiReply<Set<String>> listStandaloneData() {
        return StandaloneContainers.listDataKeys(api, volumes.newClassifier());
    }

    @Override
    public ApiReply<Set<String>> listImageTags() {
        return api.list("/images/json", Image.class, image -> orEmpty(image.getRepoTags()))
                .map(tags -> tags.stream().flatMap(List::stream).collect(Collectors.toSet()));
    }

    @Override
    public ApiReply<DaemonInfo> inspectDaemon() {
        return daemonInspector.read();
    }

    @Override
    public ApiReply<String> stop(String containerId) {
        ApiReply<String> reply = api.command("POST", "/containers/" + containerId + "/stop");
        return reply.isRefusedWith("No such container") ? new ApiReply.Ok<>("done") : reply;
    }

    @Override
    public ApiReply<String> start(String containerId) {
        return StandaloneContainers.start(api, containerId);
    }

    @Override
    public ApiReply<String> clearAttachment(String containerId) {
        return StandaloneContainers.clearAttachment(api, containerId);
    }

    @Override
    public ApiReply<String> setRequeueConstraint(String serviceId, boolean present) {
        return api.updateService(serviceId, spec -> {
            DockerPins.removeConstraint(spec, SwarmService.REQUEUE_CONSTRAINT);
            if (present) {
                spec.withArray("/TaskTemplate/Placement/Constraints").add(SwarmService.REQUEUE_CONSTRAINT);
            }
        });
    }

    @Override
    public ApiReply<String> forceUpdate(String serviceId) {
        return api.replaceTasks(serviceId);
    }

    @Override
    public ApiReply<List<TaskContainer>> listTaskContainers() {
        return api.listTaskContainers(volumes.newClassifier());
    }

    @Override
    public ApiReply<Map<SharedVolume, Instant>> findSharedVolumes(Instant now) {
        return SharedVolumes.find(api, volumes.newClassifier(), now);
    }

    @Override
    public ApiReply<Optional<String>> keepVolumes(String containerId, String owner) {
        DockerApi shortTimeoutApi = new DockerApi(api.client(), KEEP_VOLUMES_TIMEOUT);
        String name = "holdfast-kept-%s-%.12s".formatted(owner, containerId);
        return shortTimeoutApi
                .get("/containers/" + containerId + "/json", JsonNode.class)
                .flatMap(original -> createVolumeKeeper(shortTimeoutApi, name, original));
    }

    /**
     * Creates a stopped container that mounts the original's anonymous volumes, so that Docker does not delete them
     * with the original. Returns the shell command with which an operator can delete them later.
     */
    private static ApiReply<Optional<String>> createVolumeKeeper(DockerApi api, String name, JsonNode original) {
        ObjectNode body = DockerJson.JSON.createObjectNode();
        // The entrypoint does not exist, so that an accidental start cannot run a second instance of the service.
        body.putArray("Entrypoint").add("/holdfast-only-keeps-volumes");
        // Each volume is mounted by name, because VolumesFrom protects only those that the image declares.
        ArrayNode mounts =
                body.putObject("HostConfig").put("NetworkMode", "none").putArray("Mounts");
        for (JsonNode mount : original.path("Mounts")) {
            if (MountClassifier.isAnonymousVolume(text(mount, "Name"))) {
                mounts.addObject()
                        .put("Type", "volume")
                        .put("Source", text(mount, "Name"))
                        .put("Target", text(mount, "Destination"));
            }
        }
        if (mounts.isEmpty()) {
            return new ApiReply.Ok<>(Optional.empty());
        }
        String removalCommand =
                "docker rm -v " + name + " && docker volume rm " + String.join(" ", mounts.findValuesAsText("Source"));
        body.putObject("Labels").put(KEPT_LABEL, removalCommand);
        String path = "/containers/create?name=" + name;
        ApiReply<JsonNode> reply = ContainerImage.of(original).createContainer(api, path, body);
        if (reply.isRefusedWith(ContainerImage.NOT_FOUND)) {
            // The container never runs, so it can do without an image.
            reply = api.post(path, body);
        }
        boolean alreadyExists = reply instanceof ApiReply.Refused<JsonNode>(int status, String _)
                && status == HttpURLConnection.HTTP_CONFLICT;
        return alreadyExists
                ? new ApiReply.Ok<>(Optional.of(removalCommand))
                : reply.map(_ -> Optional.of(removalCommand));
    }

    static SwarmService toService(ServiceModel service, DataLocation data, List<String> dataSources) {
        List<SwarmService.PublishedPort> ports = orEmpty(service.endpoint().getPorts()).stream()
                .filter(port -> port.getPublishedPort() > 0)
                .map(port -> new SwarmService.PublishedPort(
                        name(Optional.ofNullable(port.getProtocol())),
                        port.getPublishedPort(),
                        port.getTargetPort(),
                        port.getPublishMode() != PortConfig.PublishMode.host))
                .toList();
        return new SwarmService(
                text(service.getId()),
                text(service.spec().getName()),
                toMode(service),
                holdfastLabels(service, dataSources),
                ports,
                service.getVersion() == null ? 0 : orZero(service.getVersion().getIndex()),
                isUpdating(service),
                data == DataLocation.LOCAL,
                service.restartPolicy().getCondition() == ServiceRestartCondition.NONE,
                DockerPlacements.toTemplate(service, data));
    }

    private static boolean isUpdating(ServiceModel service) {
        Optional<ServiceUpdateState> state =
                Optional.ofNullable(service.getUpdateStatus()).map(ServiceUpdateStatus::getState);
        // The final states are "completed" and "rollback_completed".
        return state.isPresent() && !name(state).endsWith("completed") && !service.lastUpdateWasPin();
    }

    /**
     * Returns the service's Holdfast labels. The data and essential labels may be set on its containers instead. The
     * label that claims a VIP counts only on the containers, so it is stored under a separate key, as are the
     * keys of the data.
     */
    private static Map<String, String> holdfastLabels(ServiceModel service, List<String> dataSources) {
        Map<String, String> containerLabels = orEmpty(service.container().getLabels());
        Map<String, String> labels = new HashMap<>(orEmpty(service.spec().getLabels()));
        labels.keySet().removeIf(name -> !name.startsWith("holdfast."));
        labels.computeIfAbsent(SwarmService.CLAIM_KEY, _ -> containerLabels.get(Claimant.LABEL));
        labels.computeIfAbsent(SwarmService.DATA_LABEL, containerLabels::get);
        labels.computeIfAbsent(SwarmService.ESSENTIAL_LABEL, containerLabels::get);
        String image = text(service.container().getImage());
        if (!image.isEmpty() && !image.contains("sha256:")) {
            // Docker lists local images under their short names.
            String name = image.replaceFirst("^docker\\.io/(library/)?", "");
            labels.put(SwarmService.IMAGE_KEY, name.matches(".*:[^/]*") ? name : name + ":latest");
        }
        if (!dataSources.isEmpty()) {
            labels.put(
                    SwarmService.DATA_KEY,
                    String.join(
                            ",", dataSources.stream().map(SwarmService::dataKey).toList()));
        }
        return labels;
    }

    /**
     * Returns the service's mode. docker-java has no job modes, so every unknown mode
     * counts as a job, whose tasks Holdfast ignores.
     */
    private static SwarmService.Mode toMode(ServiceModel service) {
        ServiceModeConfig mode = Objects.requireNonNullElseGet(service.spec().getMode(), ServiceModeConfig::new);
        if (mode.getReplicated() != null) {
            return new SwarmService.Mode.Replicated(
                    Math.clamp(mode.getReplicated().getReplicas(), 0, Integer.MAX_VALUE));
        }
        return mode.getGlobal() != null ? new SwarmService.Mode.Global() : new SwarmService.Mode.Job();
    }
}
