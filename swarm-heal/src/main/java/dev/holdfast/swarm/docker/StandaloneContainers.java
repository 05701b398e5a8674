package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.orEmpty;
import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerNetwork;
import com.github.dockerjava.api.model.ContainerNetworkSettings;
import com.github.dockerjava.api.model.HostConfig;
import com.github.dockerjava.api.model.NetworkSettings;
import com.github.dockerjava.api.model.RestartPolicy;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.DuplicateAddress;
import dev.holdfast.swarm.core.cluster.SwarmService;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Inspects and checks the containers that belong to no service. They keep running when their node forces a new
 * cluster or rejoins, but Docker does not announce them on their overlay networks again. Such a container has
 * <em>dropped off</em> the network: its name does not resolve, and other hosts cannot reach it.
 *
 * <p>{@link #check} also reports <em>unbound</em> services, whose names resolve to none of their tasks. That fault
 * shows in the same network inspection, because Docker may announce such a task as a standalone container.
 */
final class StandaloneContainers {
    /** How Docker's error begins if Swarm has not allocated an address in time. */
    static final String ATTACH_TIMEOUT = "attaching to network failed";

    /** The length of a Swarm network's ID. The IDs of local networks have 64 characters. */
    private static final int SWARM_ID_LENGTH = 25;

    private static final String NEWEST_STOPPED =
            "/containers/json" + DockerApi.filter("status", "exited") + "&limit=1000";

    /** Matches a task's name, {@code SERVICE.SLOT.TASK_ID}, and captures the service and the ID. */
    static final Pattern TASK_NAME = Pattern.compile("(?<service>[\\w-]{1,63})\\.\\w+\\.(?<task>\\w{25})");

    private static final Pattern ATTACH_ERROR = Pattern.compile("attach(ing)? to network|network \\w{25} not found");

    /**
     * The exit code that Docker gives to a container that was running when the host went down (see
     * {@code Daemon.restore} in Moby).
     */
    private static final int EXIT_CODE_AFTER_POWER_FAILURE = 255;

    private StandaloneContainers() {}

    /**
     * Inspects and converts all running containers and the newest stopped ones. Stopped containers are best effort,
     * because old hosts have thousands, and some are corrupt.
     */
    static <M, T> ApiReply<List<T>> inspect(DockerApi api, Class<M> type, Function<M, T> convert) {
        return listIds(api, "/containers/json")
                .flatMap(running -> inspectRunningAndStopped(api, running, type, convert));
    }

    private static <M, T> ApiReply<List<T>> inspectRunningAndStopped(
            DockerApi api, Set<String> runningIds, Class<M> type, Function<M, T> convert) {
        Set<String> ids = new LinkedHashSet<>(runningIds);
        ApiReply<Set<String>> stopped = listIds(api, NEWEST_STOPPED);
        if (stopped instanceof ApiReply.Ok<Set<String>>(Set<String> stoppedIds)) {
            ids.addAll(stoppedIds);
        }
        List<T> containers = new ArrayList<>();
        for (String id : ids) {
            ApiReply<T> reply = api.get("/containers/" + id + "/json", type).map(convert);
            if (reply instanceof ApiReply.Ok<T>(T container)) {
                containers.add(container);
            } else if (!maySkip(reply, runningIds.contains(id))) {
                // Fail the whole list. Mapping a failure changes only its type.
                return reply.map(List::of);
            }
        }
        return new ApiReply.Ok<>(List.copyOf(containers));
    }

    /** Returns whether the failure shows that the container was just removed, or is stopped and corrupt. */
    private static boolean maySkip(ApiReply<?> failure, boolean wasRunning) {
        return failure instanceof ApiReply.Refused<?> refused
                && (refused.status() == HttpURLConnection.HTTP_NOT_FOUND || !wasRunning);
    }

    private static ApiReply<Set<String>> listIds(DockerApi api, String path) {
        Set<String> ids = new LinkedHashSet<>();
        ApiReply<?> reply = api.forEach(path, Container.class, container -> {
            if (isStandalone(container)) {
                ids.add(text(container.getId()));
            }
        });
        return reply.map(_ -> ids);
    }

    /** Lists the keys of the local data that the running containers can write to. */
    static ApiReply<Set<String>> listDataKeys(DockerApi api, MountClassifier mounts) {
        Set<String> keys = new HashSet<>();
        return api.forEach("/containers/json", Container.class, container -> {
                    if (isStandalone(container)) {
                        mounts.writableLocalData(container).forEach(source -> keys.add(SwarmService.dataKey(source)));
                    }
                })
                .map(_ -> Set.copyOf(keys));
    }

    /** Returns whether the container was started with {@code --rm}. */
    static boolean isAutoRemoved(InspectContainerResponse container) {
        return container.getHostConfig() != null
                && Boolean.TRUE.equals(container.getHostConfig().getAutoRemove());
    }

    private static boolean isStandalone(Container container) {
        return !orEmpty(container.getLabels()).containsKey("com.docker.swarm.service.id");
    }

    private static Stream<Map.Entry<String, ContainerNetwork>> swarmNetworks(Container container) {
        return swarmNetworks(
                Optional.ofNullable(container.getNetworkSettings()).map(ContainerNetworkSettings::getNetworks));
    }

    static List<String> networkIds(Container container) {
        return swarmNetworks(container)
                .map(network -> text(network.getValue().getNetworkID()))
                .toList();
    }

    private static Stream<Map.Entry<String, ContainerNetwork>> swarmNetworks(InspectContainerResponse container) {
        return swarmNetworks(Optional.ofNullable(container.getNetworkSettings()).map(NetworkSettings::getNetworks));
    }

    private static Stream<Map.Entry<String, ContainerNetwork>> swarmNetworks(
            Optional<Map<String, ContainerNetwork>> networks) {
        return networks.orElse(Map.of()).entrySet().stream()
                .filter(network -> network.getValue() != null
                        && isSwarmNetwork(text(network.getValue().getNetworkID())));
    }

    static boolean isSwarmNetwork(String networkId) {
        return networkId.length() == SWARM_ID_LENGTH;
    }

    /**
     * Returns whether a restart of the daemon would start this container even after {@code docker stop}. Only the
     * policy {@code unless-stopped} remembers a manual stop (see {@code ShouldRestart} in Moby).
     */
    static boolean startsWithDaemon(InspectContainerResponse container) {
        RestartPolicy policy = restartPolicy(container);
        return "always".equals(policy.getName())
                || ("on-failure".equals(policy.getName())
                        && DockerJson.orZero(state(container).getExitCodeLong()) != 0);
    }

    private static RestartPolicy restartPolicy(InspectContainerResponse container) {
        return Optional.ofNullable(container.getHostConfig())
                .map(HostConfig::getRestartPolicy)
                .orElseGet(RestartPolicy::noRestart);
    }

    /**
     * Returns whether the container is stopped only because its overlay network was unavailable when Docker tried to
     * start it. Docker does not retry such a start, and keeps the error until the container starts successfully.
     *
     * <p>Under any restart policy other than {@code unless-stopped}, Docker also tries to start a container that an
     * operator has stopped. In that case, the exit code must show that the container ran until the power failed.
     */
    static boolean awaitsNetwork(InspectContainerResponse container) {
        InspectContainerResponse.ContainerState state = state(container);
        boolean lostPower = DockerJson.orZero(state.getExitCodeLong()) == EXIT_CODE_AFTER_POWER_FAILURE;
        String policy = restartPolicy(container).getName();
        return "exited".equals(state.getStatus())
                && ATTACH_ERROR.matcher(text(state.getError())).find()
                && ("unless-stopped".equals(policy) || (lostPower && startsWithDaemon(container)));
    }

    /**
     * Returns whether the container's last start failed because Swarm did not attach it to its only overlay network in
     * time.
     *
     * <p>The daemon keeps its record of such an attempt, and mistakes it for a completed attachment when the container
     * is started again ({@code Cluster.AttachNetwork} in Moby). It then picks an IP address itself instead of asking
     * Swarm. That is usually the first address in the subnet, so it is likely to belong to a task or a service already.
     *
     * <p>A container with several overlay networks is left to {@link #start}. Docker attaches them in random order, so
     * {@link #clearAttachment} could run into the same timeout on another network.
     */
    static boolean hasAttachTimedOut(InspectContainerResponse container) {
        InspectContainerResponse.ContainerState state = state(container);
        return "exited".equals(state.getStatus())
                && text(state.getError()).contains(ATTACH_TIMEOUT)
                && swarmNetworks(container).count() == 1;
    }

    /**
     * Removes the record of a {@linkplain #hasAttachTimedOut timed-out attachment}. Docker has no API for that, but
     * does it when a start fails because the network does not exist on this host yet ({@code findAndAttachNetwork} in
     * Moby).
     */
    static ApiReply<String> clearAttachment(DockerApi api, String containerId) {
        ApiReply<String> reply = start(api, containerId);
        boolean lacksNetwork = reply instanceof ApiReply.Refused<String> refused
                && refused.status() == HttpURLConnection.HTTP_NOT_FOUND;
        return lacksNetwork ? new ApiReply.Ok<>("done") : reply.map(_ -> "the container has been started");
    }

    /**
     * Starts a container, and restarts it if its overlay address did not come from Swarm. Stopping the container is
     * the only other way to remove the record of a {@linkplain #hasAttachTimedOut timed-out attachment}.
     */
    static ApiReply<String> start(DockerApi api, String containerId) {
        String path = "/containers/" + containerId;
        return api.command("POST", path + "/start")
                .flatMap(started -> api.get(path + "/json", InspectContainerResponse.class)
                        .flatMap(container -> hasUnreservedAddress(api, container)
                                ? api.command("POST", path + "/restart")
                                : new ApiReply.Ok<>(started)));
    }

    /**
     * Returns whether Docker has picked one of the container's overlay addresses itself. An address from Swarm is
     * recorded in the endpoint's {@code IPAMConfig}. Other Swarm networks, such as macvlan, always use local addresses.
     */
    private static boolean hasUnreservedAddress(DockerApi api, InspectContainerResponse container) {
        // A container that has already exited again has no addresses.
        if (!"running".equals(state(container).getStatus())) {
            return false;
        }
        return swarmNetworks(container)
                .map(Map.Entry::getValue)
                .filter(endpoint -> Optional.ofNullable(endpoint.getIpamConfig())
                        .map(ipam -> text(ipam.getIpv4Address()) + text(ipam.getIpv6Address()))
                        .orElse("")
                        .isEmpty())
                .map(endpoint -> api.get("/networks/" + endpoint.getNetworkID(), JsonNode.class))
                .anyMatch(reply -> reply instanceof ApiReply.Ok<JsonNode>(JsonNode network)
                        && text(network, "Driver").equals("overlay"));
    }

    static String name(InspectContainerResponse container) {
        return text(container.getName()).replaceFirst("^/", "");
    }

    static InspectContainerResponse.ContainerState state(InspectContainerResponse container) {
        return Objects.requireNonNullElse(container.getState(), container.new ContainerState());
    }

    /**
     * Returns a failed check for each running container that has dropped off an overlay network or has a duplicate
     * address on it, and for each service whose name no longer resolves to its tasks.
     */
    static List<CheckResult> check(DockerApi api) {
        Set<String> networkIds = new LinkedHashSet<>();
        Set<String> standaloneIds = new HashSet<>();
        // These services have a running task without an endpoint on one of its Swarm networks.
        Set<String> detachedServices = new HashSet<>();
        ApiReply<Integer> reply = api.forEach("/containers/json", Container.class, container -> {
            networkIds.addAll(networkIds(container));
            if (isStandalone(container)) {
                standaloneIds.add(text(container.getId()));
            } else if (swarmNetworks(container)
                    .anyMatch(
                            network -> text(network.getValue().getEndpointId()).isEmpty())) {
                detachedServices.add(text(orEmpty(container.getLabels()).get("com.docker.swarm.service.name")));
            }
        });
        if (!(reply instanceof ApiReply.Ok<Integer>)) {
            return List.of(CheckResult.notChecked(
                    CheckResult.Kind.CONTAINER, "standalone containers, because Docker did not respond"));
        }

        List<CheckResult> results = new ArrayList<>();
        for (String networkId : networkIds) {
            results.addAll(checkNetwork(api, networkId, standaloneIds, detachedServices));
        }
        return List.copyOf(results);
    }

    /** Runs all checks on one network. Only the verbose inspection lists the endpoints that Docker has announced. */
    private static List<CheckResult> checkNetwork(
            DockerApi api, String networkId, Set<String> containerIds, Set<String> detachedServices) {
        ApiReply<JsonNode> reply = api.get("/networks/" + networkId + "?verbose=true", JsonNode.class);
        if (reply instanceof ApiReply.Ok<JsonNode>(JsonNode network)) {
            return Stream.of(
                            findDroppedOff(network, containerIds).stream(),
                            findDuplicateAddresses(network, containerIds),
                            findUnboundServices(network, detachedServices)
                                    .filter(check ->
                                            isOnNetwork(api, check.service().orElseThrow(), networkId)))
                    .flatMap(Function.identity())
                    .toList();
        }
        return List.of(
                CheckResult.notChecked(CheckResult.Kind.CONTAINER, "standalone containers on network " + networkId));
    }

    /**
     * Returns a failed check for each of the containers whose endpoint exists locally (under {@code Containers}) but
     * is not announced to the cluster (under {@code Services}).
     */
    static List<CheckResult> findDroppedOff(JsonNode network, Set<String> containerIds) {
        List<String> announced = network.path("Services").findValuesAsText("EndpointID");
        return network.path("Containers")
                .propertyStream()
                .filter(endpoint -> text(network, "Driver").equals("overlay")
                        && containerIds.contains(endpoint.getKey())
                        && !announced.contains(text(endpoint.getValue(), "EndpointID")))
                .map(endpoint -> CheckResult.ofService(
                        CheckResult.Kind.CONTAINER,
                        text(endpoint.getValue(), "Name"),
                        false,
                        "container %1$s is disconnected from network %2$s; run sudo docker restart %1$s to reconnect it"
                                .formatted(text(endpoint.getValue(), "Name"), text(network, "Name"))))
                .toList();
    }

    /**
     * Returns a failed check for each of the containers whose IP address has another owner. One way to get there is a
     * {@linkplain #hasAttachTimedOut timed-out attachment}.
     */
    static Stream<CheckResult> findDuplicateAddresses(JsonNode network, Set<String> containerIds) {
        List<DuplicateAddress> duplicates = DuplicateAddresses.find(network);
        return network.path("Containers")
                .propertyStream()
                .filter(entry -> containerIds.contains(entry.getKey()))
                .map(Map.Entry::getValue)
                .flatMap(endpoint -> duplicates.stream()
                        .filter(duplicate -> duplicate.address().equals(DuplicateAddresses.addressOf(endpoint)))
                        .map(duplicate -> CheckResult.ofService(
                                CheckResult.Kind.ADDRESS, text(endpoint, "Name"), false, duplicate.describe())));
    }

    /**
     * Returns a failed check for each service whose name resolves to no task on the network. If Docker creates a task's
     * container before a restart and starts it afterward, it forgets which service the container belongs to, and
     * announces it as a standalone container (observed behavior).
     *
     * @param detachedServices further services to check, because Docker lists one of their tasks as running although it
     *     has no network endpoint
     */
    static Stream<CheckResult> findUnboundServices(JsonNode network, Set<String> detachedServices) {
        if (!text(network, "Driver").equals("overlay")) {
            return Stream.empty();
        }
        JsonNode services = network.path("Services");
        // Docker lists standalone containers under the service with an empty name. One that is named like a task has
        // lost its service.
        Stream<String> standalone = services.path("").findValuesAsText("Name").stream()
                .map(TASK_NAME::matcher)
                .filter(Matcher::matches)
                .map(task -> task.group("service"));
        return Stream.concat(standalone, detachedServices.stream())
                .filter(service -> !services.has(service))
                .map(service -> CheckResult.ofService(
                        CheckResult.Kind.SERVICE_NAME,
                        service,
                        false,
                        "the name %s does not resolve to any task on network %s"
                                .formatted(service, text(network, "Name"))));
    }

    /**
     * Verifies that the service is really attached to the network. Any worker can name a container like a task, and
     * must not be able to trigger a restart of a service on another network that way.
     */
    private static boolean isOnNetwork(DockerApi api, String service, String networkId) {
        return api.get("/services/" + service, JsonNode.class) instanceof ApiReply.Ok<JsonNode>(JsonNode found)
                && found.at("/Spec/TaskTemplate/Networks")
                        .findValuesAsText("Target")
                        .contains(networkId);
    }
}
