package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.EngineJson.instant;
import static dev.holdfast.swarm.docker.EngineJson.orEmpty;
import static dev.holdfast.swarm.docker.EngineJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.docker.EngineJson.EngineService;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Reads this engine's part of the overlay networks: its load balancers, and the engines that it gossips with. docker-java's
 * {@code Network} has neither.
 */
final class OverlayNetworks {

    private OverlayNetworks() {}

    static ApiReply<List<LoadBalancer>> loadBalancers(DockerApi api, String nodeAddress) {
        return api.list(
                        "/services",
                        EngineService.class,
                        service -> Map.entry(text(service.getId()), networkIds(service)))
                .then(services -> inspect(api, _ -> true)
                        .then(networks -> new ApiReply.Ok<>(networks.stream()
                                .flatMap(network -> loadBalancer(network, services, nodeAddress).stream())
                                .toList())));
    }

    private static List<String> networkIds(EngineService service) {
        return orEmpty(service.endpoint().getVirtualIPs()).stream()
                .map(address -> text(address.getNetworkID()))
                .toList();
    }

    /** Every node is on the ingress network. */
    static ApiReply<Set<String>> gossipPeers(DockerApi api) {
        return inspect(api, network -> network.path("Ingress").asBoolean())
                .then(networks -> new ApiReply.Ok<>(networks.stream()
                        .flatMap(network -> network.path("Peers").findValuesAsText("IP").stream())
                        .collect(Collectors.toSet())));
    }

    /** The list has only the Swarm's view of each network. */
    private static ApiReply<List<JsonNode>> inspect(DockerApi api, Predicate<JsonNode> wanted) {
        return api.list(
                        "/networks" + DockerApi.filter("driver", "overlay"),
                        ObjectNode.class,
                        network -> network.retain("Id", "Name", "Ingress"))
                .then(listed -> {
                    List<JsonNode> networks = new ArrayList<>();
                    for (JsonNode each : listed.stream().filter(wanted).toList()) {
                        if (!(api.get("/networks/" + text(each, "Id"), JsonNode.class)
                                instanceof ApiReply.Ok<JsonNode>(JsonNode network))) {
                            return new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "network " + text(each, "Name"));
                        }
                        networks.add(network);
                    }
                    return new ApiReply.Ok<>(networks);
                });
    }

    /** {@return empty if the network exists only on other nodes} */
    private static Optional<LoadBalancer> loadBalancer(
            JsonNode network, List<Map.Entry<String, List<String>>> services, String nodeAddress) {
        String name = text(network, "Name");
        String sandbox = network.path("Ingress").asBoolean() ? name + "-sbox" : "lb-" + name;
        return Optional.of(text(network.path("Containers").path(sandbox), "EndpointID"))
                .filter(endpointId -> !endpointId.isEmpty())
                .map(endpointId -> new LoadBalancer(
                        name,
                        endpointId,
                        instant(text(network, "Created")),
                        network.path("Peers")
                                .valueStream()
                                .filter(peer -> text(peer, "IP").equals(nodeAddress))
                                .map(peer -> text(peer, "Name"))
                                .collect(Collectors.toSet()),
                        services.stream()
                                .filter(service -> service.getValue().contains(text(network, "Id")))
                                .map(Map.Entry::getKey)
                                .collect(Collectors.toSet())));
    }
}
