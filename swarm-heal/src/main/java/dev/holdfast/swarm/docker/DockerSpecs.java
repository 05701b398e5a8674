package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.EngineJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.api.SwarmAdministration.Spec;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DroppedChange.Kind;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.docker.EngineJson.Verbatim;
import dev.holdfast.swarm.host.StateFolder;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Reads the Swarm's specs in a form that fits every copy of it, with names in the place of ids. */
record DockerSpecs(DockerApi api) {
    private static final String CONTAINER = "/TaskTemplate/ContainerSpec/";
    private static final List<String> REFERENCES = List.of("Secret", "Config");

    /** {@return the ids of the healthy nodes, read after all else} */
    ApiReply<Set<String>> read(Consumer<Spec> each) {
        Map<String, String> networks = new HashMap<>();
        return list("/networks" + DockerApi.filter("scope", "swarm"), ObjectNode.class, network -> {
                    networks.put(text(network, "Id"), text(network, "Name"));
                    each.accept(network(network));
                })
                .then(_ -> list("/services", Verbatim.class, item -> each.accept(service(spec(item), networks))))
                .then(_ -> list(
                        "/configs",
                        Verbatim.class,
                        item -> each.accept(whole(Kind.CONFIG, text(spec(item), "Name"), spec(item)))))
                .then(_ -> list(
                        "/secrets",
                        Verbatim.class,
                        item -> each.accept(new Spec(Kind.SECRET, text(spec(item), "Name"), text(item.id()), null))))
                // Unlike the list of networks, this fails without a leader.
                .then(_ -> api.get("/swarm", ObjectNode.class))
                .then(swarm -> {
                    each.accept(whole(Kind.SWARM, "settings or join tokens", swarm.retain("Spec", "JoinTokens"))
                            .withoutJson());
                    return api.list("/nodes", ObjectNode.class, node -> node);
                })
                .map(nodes -> {
                    nodes.forEach(node -> DockerSwarmAdministration.removeDrain(node.withObject("/Spec")));
                    byHost(nodes)
                            .forEach((host, node) -> each.accept(whole(
                                    Kind.NODE, host, node.withObject("/Spec").retain("Labels", "Availability"))));
                    return nodes.stream()
                            .filter(DockerSpecs::isHealthy)
                            .map(node -> text(node, "ID"))
                            .collect(Collectors.toSet());
                });
    }

    private <M> ApiReply<List<Boolean>> list(String path, Class<M> type, Consumer<M> each) {
        return api.list(path, type, item -> {
            each.accept(item);
            return true;
        });
    }

    private static boolean isHealthy(JsonNode node) {
        return node.has("ManagerStatus")
                ? node.at("/ManagerStatus/Reachability").asText().equals("reachable")
                : node.at("/Status/State").asText().equals("ready");
    }

    /** A host that has joined again has two entries. The newer one counts. */
    private static Map<String, ObjectNode> byHost(List<ObjectNode> nodes) {
        Map<String, ObjectNode> hosts = new TreeMap<>();
        nodes.stream()
                .sorted(Comparator.comparing(node -> text(node, "CreatedAt")))
                .forEach(node -> hosts.put(text(node.at("/Description/Hostname").asText()), node));
        hosts.remove("");
        return hosts;
    }

    private static ObjectNode spec(Verbatim item) {
        return Objects.requireNonNullElseGet(item.spec(), EngineJson.JSON::createObjectNode);
    }

    private static Spec network(ObjectNode network) {
        network.retain(
                "Name",
                "Driver",
                "Scope",
                "EnableIPv6",
                "IPAM",
                "Internal",
                "Attachable",
                "Ingress",
                "ConfigFrom",
                "Options",
                "Labels");
        if (network.path("Options") instanceof ObjectNode options) {
            options.remove("com.docker.network.driver.overlay.vxlanid_list");
        }
        if (network.at("/ConfigFrom/Network").asText().isEmpty()) {
            network.remove("ConfigFrom");
        }
        // The leader fills in the driver and the subnet a moment later.
        if (text(network, "Driver").isEmpty()) {
            network.put("Driver", "overlay");
        }
        return new Spec(
                Kind.NETWORK,
                text(network, "Name"),
                fingerprint(network.deepCopy().without("IPAM")),
                new Secret(network.toString()));
    }

    private static Spec service(ObjectNode spec, Map<String, String> networks) {
        DockerServiceGateway.removePin(spec);
        spec.withObject("/TaskTemplate").remove("ForceUpdate");
        objects(spec, "/TaskTemplate/Networks")
                .forEach(one -> one.put("Target", networks.getOrDefault(text(one, "Target"), text(one, "Target"))));
        REFERENCES.forEach(kind -> objects(spec, CONTAINER + kind + "s").forEach(one -> one.remove(kind + "ID")));
        return whole(Kind.SERVICE, text(spec, "Name"), spec);
    }

    private static List<ObjectNode> objects(JsonNode spec, String pointer) {
        return spec.at(pointer)
                .valueStream()
                .filter(JsonNode::isObject)
                .map(ObjectNode.class::cast)
                .toList();
    }

    private static Spec whole(Kind kind, String name, ObjectNode spec) {
        return new Spec(kind, name, fingerprint(spec), new Secret(spec.toString()));
    }

    /** The engine makes no difference between a part that is empty and one that is missing. */
    static String fingerprint(JsonNode spec) {
        return StateFolder.checksum(withoutEmptyParts(spec.deepCopy()).toString())
                .substring(0, 16);
    }

    private static JsonNode withoutEmptyParts(JsonNode node) {
        node.forEach(DockerSpecs::withoutEmptyParts);
        return node instanceof ObjectNode object
                ? object.removeIf(part -> part.isNull() || (part.isContainerNode() && part.isEmpty()))
                : node;
    }
}
