package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.EngineJson.orEmpty;
import static dev.holdfast.swarm.docker.EngineJson.text;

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
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The containers that belong to no service. They outlive a force or a rejoin of their node, but the engine does not
 * announce them again on an overlay network. Then their names are not found, and other hosts don't reach them.
 */
final class StandaloneContainers {
    /** The Swarm's ids have this length. Those of local networks have 64 characters. */
    private static final int SWARM_ID_LENGTH = 25;

    private static final String NEWEST_STOPPED =
            "/containers/json" + DockerApi.filter("status", "exited") + "&limit=1000";

    private StandaloneContainers() {}

    /** Inspects those that run, and those that have stopped as far as the engine can tell: old hosts have thousands, and damaged ones. */
    static <T> ApiReply<List<T>> inspect(DockerApi api, Function<InspectContainerResponse, T> read) {
        return list(api, "/containers/json").map(Map::keySet).then(running -> {
            List<T> all = new ArrayList<>();
            Set<String> ids = new LinkedHashSet<>(running);
            if (list(api, NEWEST_STOPPED).map(Map::keySet) instanceof ApiReply.Ok<Set<String>>(Set<String> stopped)) {
                ids.addAll(stopped);
            }
            for (String id : ids) {
                ApiReply<T> reply = api.get("/containers/" + id + "/json", InspectContainerResponse.class)
                        .map(read);
                if (reply instanceof ApiReply.Ok<T>(T container)) {
                    all.add(container);
                } else if (!(reply instanceof ApiReply.Refused<T>(int status, String _)
                        && (status == 404 || !running.contains(id)))) {
                    return reply.then(_ -> new ApiReply.NotAsked<>());
                }
            }
            return new ApiReply.Ok<>(List.copyOf(all));
        });
    }

    /** {@return the ids of each one's Swarm networks, by its own id} */
    private static ApiReply<Map<String, List<String>>> list(DockerApi api, String path) {
        return api.list(
                        path,
                        Container.class,
                        container -> Optional.of(Map.entry(text(container.getId()), networkIds(container)))
                                .filter(_ ->
                                        !orEmpty(container.getLabels()).containsKey("com.docker.swarm.service.id")))
                .map(all -> all.stream()
                        .flatMap(Optional::stream)
                        .collect(Collectors.toMap(
                                Map.Entry::getKey, Map.Entry::getValue, (first, _) -> first, LinkedHashMap::new)));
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
            Optional<Map<String, ContainerNetwork>> all) {
        return all.orElse(Map.of()).entrySet().stream()
                .filter(network -> network.getValue() != null
                        && text(network.getValue().getNetworkID()).length() == SWARM_ID_LENGTH);
    }

    /** Only {@code unless-stopped} remembers a stop by hand (moby, {@code ShouldRestart}). */
    static boolean startsWithDaemon(InspectContainerResponse container) {
        RestartPolicy policy = Optional.ofNullable(container.getHostConfig())
                .map(HostConfig::getRestartPolicy)
                .orElseGet(RestartPolicy::noRestart);
        return "always".equals(policy.getName())
                || ("on-failure".equals(policy.getName())
                        && EngineJson.orZero(state(container).getExitCodeLong()) != 0);
    }

    static String name(InspectContainerResponse container) {
        return text(container.getName()).replaceFirst("^/", "");
    }

    static InspectContainerResponse.ContainerState state(InspectContainerResponse container) {
        return Objects.requireNonNullElse(container.getState(), container.new ContainerState());
    }

    /** {@return a failed check for each container that has dropped off a network} */
    static List<CheckResult> check(DockerApi api) {
        if (!(list(api, "/containers/json") instanceof ApiReply.Ok<Map<String, List<String>>>(var networks))) {
            return List.of(CheckResult.notChecked(
                    CheckResult.Kind.CONTAINER, "containers outside of services, because the engine did not answer"));
        }
        List<CheckResult> checks = new ArrayList<>();
        networks.values().stream()
                .flatMap(List::stream)
                .distinct()
                .forEach(id -> checks.addAll(
                        api.get("/networks/" + id + "?verbose=true", JsonNode.class)
                                                .map(network -> droppedOff(network, networks.keySet()))
                                        instanceof ApiReply.Ok<List<CheckResult>>(List<CheckResult> dropped)
                                ? dropped
                                : List.of(CheckResult.notChecked(
                                        CheckResult.Kind.CONTAINER,
                                        "containers outside of services on network " + id))));
        return List.copyOf(checks);
    }

    /** {@code Containers} has the endpoints on this host, and {@code Services} those that all hosts know. */
    static List<CheckResult> droppedOff(JsonNode network, Set<String> containerIds) {
        List<String> announced = network.path("Services").findValuesAsText("EndpointID");
        return network.path("Containers")
                .propertyStream()
                .filter(each -> text(network, "Driver").equals("overlay")
                        && containerIds.contains(each.getKey())
                        && !announced.contains(text(each.getValue(), "EndpointID")))
                .map(each -> CheckResult.ofService(
                        CheckResult.Kind.CONTAINER,
                        text(each.getValue(), "Name"),
                        false,
                        "container %1$s has dropped off network %2$s; docker restart %1$s brings it back"
                                .formatted(text(each.getValue(), "Name"), text(network, "Name"))))
                .toList();
    }
}
