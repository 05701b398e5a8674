package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.api.SwarmAdministration.Spec;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DroppedChange.Kind;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.docker.DockerJson.RawObject;
import dev.holdfast.swarm.host.StateDirectory;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Reads the specs of all Swarm objects in a normalized form, with names instead of IDs and without Holdfast's own
 * edits. Comparing the specs from before and after a forced recovery shows which changes were lost.
 */
record DockerSpecs(DockerApi api) {
    private static final int FINGERPRINT_LENGTH = 16;

    /**
     * Passes each spec to the consumer and stops at the first failure. Returns the IDs of the nodes that are healthy
     * at the end.
     */
    ApiReply<Set<String>> read(Consumer<Spec> consumer) {
        // Networks are read first, because service specs refer to them by ID.
        Map<String, String> networkNames = new HashMap<>();
        Consumer<ObjectNode> onNetwork = network -> {
            networkNames.put(text(network, "Id"), text(network, "Name"));
            consumer.accept(networkSpec(network));
        };
        return api.forEach("/networks" + DockerApi.filter("scope", "swarm"), ObjectNode.class, onNetwork)
                .flatMap(_ -> readObjects("/services", item -> serviceSpec(item, networkNames), consumer))
                .flatMap(_ -> readObjects("/configs", DockerSpecs::configSpec, consumer))
                .flatMap(_ -> readObjects("/secrets", DockerSpecs::secretSpec, consumer))
                // Unlike the list of networks, this request fails without a leader.
                .flatMap(_ -> api.get("/swarm", ObjectNode.class))
                .flatMap(swarm -> {
                    consumer.accept(swarmSpec(swarm));
                    return readNodes(consumer);
                });
    }

    private ApiReply<?> readObjects(String path, Function<RawObject, Spec> toSpec, Consumer<Spec> consumer) {
        return api.forEach(path, RawObject.class, item -> consumer.accept(toSpec.apply(item)));
    }

    private ApiReply<Set<String>> readNodes(Consumer<Spec> consumer) {
        return api.list("/nodes", ObjectNode.class, node -> node).map(nodes -> {
            newestByHost(nodes).forEach((host, node) -> consumer.accept(nodeSpec(host, node)));
            return nodes.stream()
                    .filter(DockerSpecs::isHealthy)
                    .map(node -> text(node, "ID"))
                    .collect(Collectors.toSet());
        });
    }

    private static boolean isHealthy(JsonNode node) {
        return node.has("ManagerStatus")
                ? node.at("/ManagerStatus/Reachability").asText().equals(Reachability.REACHABLE.label())
                : node.at("/Status/State").asText().equals(NodeState.READY.label());
    }

    /** Returns the newest node of each host name. A host that has rejoined the Swarm has several nodes. */
    private static Map<String, ObjectNode> newestByHost(List<ObjectNode> nodes) {
        Map<String, ObjectNode> hosts = new TreeMap<>();
        nodes.stream()
                .sorted(Comparator.comparing(node -> text(node, "CreatedAt")))
                .forEach(node -> findHostname(node).ifPresent(name -> hosts.put(name, node)));
        return hosts;
    }

    /** Returns the node's host name. A node that has never connected has none. */
    private static Optional<String> findHostname(ObjectNode node) {
        return DockerJson.nonEmpty(text(node.at("/Description/Hostname").asText()));
    }

    private static ObjectNode rawSpec(RawObject item) {
        return Objects.requireNonNullElseGet(item.spec(), DockerJson.JSON::createObjectNode);
    }

    private static Spec configSpec(RawObject config) {
        return specWithJson(Kind.CONFIG, text(rawSpec(config), "Name"), rawSpec(config));
    }

    /** Uses the ID as the fingerprint, because a secret's content is unreadable and immutable. */
    private static Spec secretSpec(RawObject secret) {
        return Spec.of(Kind.SECRET, text(rawSpec(secret), "Name"), text(secret.id()), Optional.empty());
    }

    /** Keeps only the fingerprint, so that the join tokens are not archived. */
    private static Spec swarmSpec(ObjectNode swarm) {
        DockerSwarmAdministration.undoSnapshotTrigger(swarm.withObject("/Spec"));
        return specWithJson(Kind.SWARM, "settings or join tokens", swarm.retain("Spec", "JoinTokens"))
                .withoutJson();
    }

    private static Spec nodeSpec(String host, ObjectNode node) {
        ObjectNode spec = node.withObject("/Spec");
        DockerSwarmAdministration.uncordon(spec);
        return specWithJson(Kind.NODE, host, spec.retain("Labels", "Availability"));
    }

    private static Spec networkSpec(ObjectNode network) {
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
            // Docker assigns the VXLAN ID, so a redeployed network may get another one.
            options.remove("com.docker.network.driver.overlay.vxlanid_list");
        }
        if (network.at("/ConfigFrom/Network").asText().isEmpty()) {
            network.remove("ConfigFrom");
        }
        // The leader fills in the driver and the subnet shortly after creation, which must not change the fingerprint.
        if (text(network, "Driver").isEmpty()) {
            network.put("Driver", "overlay");
        }
        return Spec.of(
                Kind.NETWORK,
                text(network, "Name"),
                fingerprint(network.deepCopy().without("IPAM")),
                Optional.of(new Secret(network.toString())));
    }

    private static Spec serviceSpec(RawObject service, Map<String, String> networkNames) {
        ObjectNode spec = normalizeService(rawSpec(service), networkNames);
        Optional<String> previousFingerprint = Optional.ofNullable(service.previousSpec())
                .map(previous -> fingerprint(normalizeService(previous, networkNames)));
        return new Spec(
                Kind.SERVICE,
                text(spec, "Name"),
                fingerprint(spec),
                previousFingerprint,
                Optional.of(new Secret(spec.toString())));
    }

    /** Normalizes a service's spec in place, and returns it. */
    private static ObjectNode normalizeService(ObjectNode spec, Map<String, String> networkNames) {
        DockerPins.removePin(spec);
        DockerPins.removeConstraint(spec, SwarmService.REQUEUE_CONSTRAINT);
        spec.withObject("/TaskTemplate").remove("ForceUpdate");
        for (ObjectNode attachment : objectsAt(spec, "/TaskTemplate/Networks")) {
            String networkId = text(attachment, "Target");
            attachment.put("Target", networkNames.getOrDefault(networkId, networkId));
        }
        objectsAt(spec, "/TaskTemplate/ContainerSpec/Secrets").forEach(secret -> secret.remove("SecretID"));
        objectsAt(spec, "/TaskTemplate/ContainerSpec/Configs").forEach(config -> config.remove("ConfigID"));
        return spec;
    }

    private static List<ObjectNode> objectsAt(JsonNode spec, String pointer) {
        return spec.at(pointer)
                .valueStream()
                .filter(JsonNode::isObject)
                .map(ObjectNode.class::cast)
                .toList();
    }

    private static Spec specWithJson(Kind kind, String name, ObjectNode spec) {
        return Spec.of(kind, name, fingerprint(spec), Optional.of(new Secret(spec.toString())));
    }

    /** Returns a short hash of the spec. Empty parts are ignored, because Docker treats them like missing ones. */
    static String fingerprint(JsonNode spec) {
        return StateDirectory.checksum(withoutEmptyParts(spec.deepCopy()).toString())
                .substring(0, FINGERPRINT_LENGTH);
    }

    private static JsonNode withoutEmptyParts(JsonNode node) {
        node.forEach(DockerSpecs::withoutEmptyParts);
        return node instanceof ObjectNode object
                ? object.removeIf(part -> part.isNull() || (part.isContainerNode() && part.isEmpty()))
                : node;
    }
}
