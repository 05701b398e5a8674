package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.instant;
import static dev.holdfast.swarm.docker.DockerJson.orEmpty;
import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.LoadBalancer;
import dev.holdfast.swarm.core.cluster.OverlayNetwork;
import dev.holdfast.swarm.core.cluster.Subnet;
import dev.holdfast.swarm.docker.DockerJson.ServiceModel;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Reads the overlay networks, with this node's load balancers and gossip peers, from {@code docker network
 * inspect}. It uses plain JSON, because docker-java's {@code Network} has neither.
 */
final class OverlayNetworks {

    /** The networks on which a service has a virtual IP. */
    private record ServiceNetworks(String serviceId, List<String> networkIds) {}

    private static final String PATH = "/networks" + DockerApi.filter("driver", "overlay");

    private OverlayNetworks() {}

    static ApiReply<List<OverlayNetwork>> list(DockerApi api) {
        return api.list(
                PATH,
                JsonNode.class,
                network -> new OverlayNetwork(
                        // The inner call reads the field, and the outer one limits its length.
                        text(text(network, "Name")),
                        network.path("Ingress").asBoolean(),
                        network.path("IPAM").findValuesAsText("Subnet").stream()
                                .flatMap(cidr -> Subnet.parse(cidr).stream())
                                .toList(),
                        network.path("Options").has("com.docker.network.driver.mtu"),
                        network.path("Options").has("encrypted")));
    }

    static ApiReply<List<LoadBalancer>> listLoadBalancers(DockerApi api, Optional<String> nodeAddress) {
        return api.list("/services", ServiceModel.class, OverlayNetworks::toServiceNetworks)
                .flatMap(services -> inspect(api, _ -> true)
                        .map(networks -> networks.stream()
                                .flatMap(network -> findLoadBalancer(network, services, nodeAddress).stream())
                                .toList()));
    }

    private static ServiceNetworks toServiceNetworks(ServiceModel service) {
        List<String> networkIds = orEmpty(service.endpoint().getVirtualIPs()).stream()
                .map(address -> text(address.getNetworkID()))
                .toList();
        return new ServiceNetworks(text(service.getId()), networkIds);
    }

    /** Returns the peer addresses of the ingress network, which includes every node. */
    static ApiReply<Set<String>> listGossipPeers(DockerApi api) {
        return inspect(api, network -> network.path("Ingress").asBoolean())
                .map(networks -> networks.stream()
                        .flatMap(network -> findPeerAddresses(network).stream())
                        .collect(Collectors.toSet()));
    }

    /**
     * Returns the addresses of a network's peers. If a daemon drops itself from the gossip before it joins a network,
     * it still lists itself there, but with an empty address or "unknown" ({@code NetworkDB.Peers} in Moby). Such an
     * entry must not be mistaken for a member.
     */
    static List<String> findPeerAddresses(JsonNode network) {
        return network.path("Peers").findValuesAsText("IP").stream()
                .filter(address -> AdvertiseAddress.parseLiteral(address).isPresent())
                .toList();
    }

    /** Inspects each matching overlay network, because the network list lacks the node-local details. */
    private static ApiReply<List<JsonNode>> inspect(DockerApi api, Predicate<JsonNode> filter) {
        return api.list(PATH, ObjectNode.class, network -> network.retain("Id", "Name", "Ingress"))
                .flatMap(summaries ->
                        inspectEach(api, summaries.stream().filter(filter).toList()));
    }

    private static ApiReply<List<JsonNode>> inspectEach(DockerApi api, List<ObjectNode> summaries) {
        List<JsonNode> networks = new ArrayList<>();
        for (JsonNode summary : summaries) {
            ApiReply<JsonNode> reply = api.get("/networks/" + text(summary, "Id"), JsonNode.class);
            if (!(reply instanceof ApiReply.Ok<JsonNode>(JsonNode network))) {
                return new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "network " + text(summary, "Name"));
            }
            networks.add(network);
        }
        return new ApiReply.Ok<>(networks);
    }

    /** Returns this node's load balancer on the network, or empty if the network exists only on other nodes. */
    private static Optional<LoadBalancer> findLoadBalancer(
            JsonNode network, List<ServiceNetworks> services, Optional<String> nodeAddress) {
        String name = text(network, "Name");
        // Docker lists the load balancer's sandbox among the network's containers.
        String sandbox = network.path("Ingress").asBoolean() ? name + "-sbox" : "lb-" + name;
        String endpointId = text(network.path("Containers").path(sandbox), "EndpointID");
        if (endpointId.isEmpty()) {
            return Optional.empty();
        }
        // Collect the names under which this node appears in the network's gossip.
        Set<String> gossipNames = network.path("Peers")
                .valueStream()
                .filter(peer -> nodeAddress.isPresent() && nodeAddress.get().equals(text(peer, "IP")))
                .map(peer -> text(peer, "Name"))
                .collect(Collectors.toSet());
        Set<String> serviceIds = services.stream()
                .filter(service -> service.networkIds().contains(text(network, "Id")))
                .map(ServiceNetworks::serviceId)
                .collect(Collectors.toSet());
        return Optional.of(
                new LoadBalancer(name, endpointId, instant(text(network, "Created")), gossipNames, serviceIds));
    }
}
