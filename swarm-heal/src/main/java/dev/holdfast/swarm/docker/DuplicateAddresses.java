package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.model.Container;
import dev.holdfast.swarm.core.cluster.AddressText;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DuplicateAddress;
import java.net.HttpURLConnection;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the IP addresses that have several owners on an overlay network. The verbose inspection of a network lists the
 * local endpoints and those that other hosts have announced in the gossip, whichever leader has assigned them.
 */
final class DuplicateAddresses {

    /** What Docker lists as the VIP of a service that has none. */
    private static final String NO_VIP = "<nil>";

    /** An endpoint or a service. */
    private record Owner(String name, String address) {}

    private DuplicateAddresses() {}

    /** Searches the networks of this host's running containers, because Docker lists the endpoints of no others. */
    static ApiReply<List<DuplicateAddress>> list(DockerApi api) {
        Set<String> networkIds = new TreeSet<>();
        return api.forEach(
                        "/containers/json",
                        Container.class,
                        container -> networkIds.addAll(StandaloneContainers.networkIds(container)))
                .flatMap(_ -> search(api, networkIds));
    }

    private static ApiReply<List<DuplicateAddress>> search(DockerApi api, Set<String> networkIds) {
        List<DuplicateAddress> duplicates = new ArrayList<>();
        for (String id : networkIds) {
            ApiReply<List<DuplicateAddress>> reply =
                    api.get("/networks/" + id + "?verbose=true", JsonNode.class).map(DuplicateAddresses::find);
            // Docker removes a network from the host together with its last container.
            boolean isGone = reply instanceof ApiReply.Refused<?> refused
                    && refused.status() == HttpURLConnection.HTTP_NOT_FOUND;
            if (reply instanceof ApiReply.Ok<List<DuplicateAddress>>(List<DuplicateAddress> found)) {
                duplicates.addAll(found);
            } else if (!isGone) {
                return reply;
            }
        }
        return new ApiReply.Ok<>(List.copyOf(duplicates));
    }

    /** Returns the duplicates in the verbose inspection of a network. */
    static List<DuplicateAddress> find(JsonNode network) {
        if (!text(network, "Driver").equals("overlay")) {
            return List.of();
        }
        // A local endpoint that is also announced is listed twice, with the same ID.
        Map<String, Owner> owners = new HashMap<>();
        for (JsonNode endpoint : network.findParents("EndpointID")) {
            owners.putIfAbsent(text(endpoint, "EndpointID"), new Owner(text(endpoint, "Name"), addressOf(endpoint)));
        }
        Stream<Owner> services = network.path("Services")
                .propertyStream()
                .map(service -> new Owner("the service " + text(service.getKey()), text(service.getValue(), "VIP")));
        Map<String, List<String>> namesByAddress = Stream.concat(owners.values().stream(), services)
                .filter(owner -> !owner.address().isEmpty() && !owner.address().equals(NO_VIP))
                .sorted(Comparator.comparing(Owner::name))
                .collect(Collectors.groupingBy(
                        Owner::address, TreeMap::new, Collectors.mapping(Owner::name, Collectors.toList())));
        return namesByAddress.entrySet().stream()
                .filter(entry -> entry.getValue().size() > 1)
                .map(entry -> new DuplicateAddress(
                        text(network, "Name"), entry.getKey(), entry.getValue(), tasksAmong(entry.getValue())))
                .toList();
    }

    /** Docker lists the address of a local endpoint with a prefix length, and that of an announced one without. */
    static String addressOf(JsonNode endpoint) {
        return endpoint.has("EndpointIP")
                ? text(endpoint, "EndpointIP")
                : AddressText.withoutPrefix(text(endpoint, "IPv4Address"));
    }

    private static Map<String, String> tasksAmong(List<String> names) {
        return names.stream()
                .map(StandaloneContainers.TASK_NAME::matcher)
                .filter(Matcher::matches)
                .collect(Collectors.toMap(
                        name -> name.group("task"), name -> name.group("service"), (first, _) -> first));
    }
}
