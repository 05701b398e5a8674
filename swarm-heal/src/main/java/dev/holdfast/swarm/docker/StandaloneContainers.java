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
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Inspects and checks the containers that belong to no service. They keep running when their node forces a new
 * cluster or rejoins, but Docker does not announce them on their overlay networks again. Such a container has
 * <em>dropped off</em> the network: its name does not resolve, and other hosts cannot reach it.
 */
final class StandaloneContainers {
    /** The length of a Swarm network's id. The ids of local networks have 64 characters. */
    private static final int SWARM_ID_LENGTH = 25;

    private static final String NEWEST_STOPPED =
            "/containers/json" + DockerApi.filter("status", "exited") + "&limit=1000";

    private static final Pattern ATTACH_ERROR = Pattern.compile("attach(ing)? to network|network \\w{25} not found");

    /** The exit code that Docker gives to a container that was running when the host went down. */
    private static final int EXIT_CODE_AFTER_POWER_CUT = 255;

    private StandaloneContainers() {}

    /**
     * Inspects and converts all running containers and the newest stopped ones. Stopped containers are best effort,
     * because old hosts have thousands, and some are corrupt.
     */
    static <T> ApiReply<List<T>> inspect(DockerApi api, Function<InspectContainerResponse, T> convert) {
        return listNetworksByContainer(api, "/containers/json")
                .flatMap(running -> inspectRunningAndStopped(api, running.keySet(), convert));
    }

    private static <T> ApiReply<List<T>> inspectRunningAndStopped(
            DockerApi api, Set<String> runningIds, Function<InspectContainerResponse, T> convert) {
        Set<String> ids = new LinkedHashSet<>(runningIds);
        ApiReply<Set<String>> stopped =
                listNetworksByContainer(api, NEWEST_STOPPED).map(Map::keySet);
        if (stopped instanceof ApiReply.Ok<Set<String>>(Set<String> stoppedIds)) {
            ids.addAll(stoppedIds);
        }
        List<T> containers = new ArrayList<>();
        for (String id : ids) {
            ApiReply<T> reply = api.get("/containers/" + id + "/json", InspectContainerResponse.class)
                    .map(convert);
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

    /** Lists standalone containers, as a map from the container id to the ids of its Swarm networks. */
    private static ApiReply<Map<String, List<String>>> listNetworksByContainer(DockerApi api, String path) {
        Map<String, List<String>> networksByContainer = new LinkedHashMap<>();
        ApiReply<?> reply = api.forEach(path, Container.class, container -> {
            if (!orEmpty(container.getLabels()).containsKey("com.docker.swarm.service.id")) {
                networksByContainer.putIfAbsent(text(container.getId()), networkIds(container));
            }
        });
        return reply.map(_ -> networksByContainer);
    }

    private static List<String> networkIds(Container container) {
        return swarmNetworks(
                        Optional.ofNullable(container.getNetworkSettings()).map(ContainerNetworkSettings::getNetworks))
                .map(network -> text(network.getValue().getNetworkID()))
                .toList();
    }

    static Stream<Map.Entry<String, ContainerNetwork>> swarmNetworks(InspectContainerResponse container) {
        return swarmNetworks(Optional.ofNullable(container.getNetworkSettings()).map(NetworkSettings::getNetworks));
    }

    private static Stream<Map.Entry<String, ContainerNetwork>> swarmNetworks(
            Optional<Map<String, ContainerNetwork>> networks) {
        return networks.orElse(Map.of()).entrySet().stream()
                .filter(network -> network.getValue() != null
                        && text(network.getValue().getNetworkID()).length() == SWARM_ID_LENGTH);
    }

    /**
     * Returns whether a restart of the daemon would start this container even after {@code docker stop}. Only the
     * policy {@code unless-stopped} remembers a manual stop (see {@code ShouldRestart} in moby).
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
     * Returns whether only its overlay network has kept the container from starting. A start clears the error. Under
     * any policy but {@code unless-stopped}, Docker also tries a container that a person has stopped, so the exit code
     * must show that it ran until the power failed.
     */
    static boolean awaitsNetwork(InspectContainerResponse container) {
        InspectContainerResponse.ContainerState state = state(container);
        boolean lostPower = DockerJson.orZero(state.getExitCodeLong()) == EXIT_CODE_AFTER_POWER_CUT;
        String policy = restartPolicy(container).getName();
        return "exited".equals(state.getStatus())
                && ATTACH_ERROR.matcher(text(state.getError())).find()
                && ("unless-stopped".equals(policy) || (lostPower && startsWithDaemon(container)));
    }

    static String name(InspectContainerResponse container) {
        return text(container.getName()).replaceFirst("^/", "");
    }

    static InspectContainerResponse.ContainerState state(InspectContainerResponse container) {
        return Objects.requireNonNullElse(container.getState(), container.new ContainerState());
    }

    /** Returns a failed check for each running container that has dropped off an overlay network. */
    static List<CheckResult> check(DockerApi api) {
        ApiReply<Map<String, List<String>>> reply = listNetworksByContainer(api, "/containers/json");
        if (!(reply instanceof ApiReply.Ok<Map<String, List<String>>>(var networksByContainer))) {
            return List.of(CheckResult.notChecked(
                    CheckResult.Kind.CONTAINER, "containers outside of services, because Docker did not answer"));
        }
        Set<String> networkIds = new LinkedHashSet<>();
        networksByContainer.values().forEach(networkIds::addAll);
        List<CheckResult> results = new ArrayList<>();
        for (String networkId : networkIds) {
            results.addAll(checkNetwork(api, networkId, networksByContainer.keySet()));
        }
        return List.copyOf(results);
    }

    private static List<CheckResult> checkNetwork(DockerApi api, String networkId, Set<String> containerIds) {
        ApiReply<JsonNode> reply = api.get("/networks/" + networkId + "?verbose=true", JsonNode.class);
        if (reply instanceof ApiReply.Ok<JsonNode>(JsonNode network)) {
            return findDroppedOff(network, containerIds);
        }
        return List.of(CheckResult.notChecked(
                CheckResult.Kind.CONTAINER, "containers outside of services on network " + networkId));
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
                        "container %1$s has dropped off network %2$s; docker restart %1$s brings it back"
                                .formatted(text(endpoint.getValue(), "Name"), text(network, "Name"))))
                .toList();
    }
}
