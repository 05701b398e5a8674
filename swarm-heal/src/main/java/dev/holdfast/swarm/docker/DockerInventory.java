package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.cluster.SwarmInventory.Item;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.docker.DockerJson.RawObject;
import dev.holdfast.swarm.host.StateDirectory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Reads the {@link SwarmInventory}: the objects that users have created or changed, each with a fingerprint (a hash of
 * its spec). After a split-brain, Holdfast compares the inventories of both sides.
 *
 * <p>A fingerprint ignores what changes without a user's decision, such as Holdfast's own edits. It also ignores IDs
 * where it can, so that the same deploy on both sides has the same result.
 */
record DockerInventory(DockerApi api) {

    private static final int FINGERPRINT_LENGTH = 16;

    /** The labels of <a href="https://github.com/crazy-max/swarm-cronjob">swarm-cronjob</a>, which scales a job for each run. */
    private static final String CRON_LABEL = "swarm.cronjob.enable";

    private static final String CRON_STATE_LABEL = "swarm.cronjob.scaledown";

    private static final Comparator<Item> BY_NAME =
            Comparator.comparing(Item::name).thenComparing(Item::id);

    /** Returns the inventory, or the failure of the first request that fails. */
    ApiReply<SwarmInventory> read() {
        return api.list(
                        "/networks" + DockerApi.filter("scope", "swarm"),
                        JsonNode.class,
                        DockerInventory::toNetworkItem)
                .flatMap(this::readWith);
    }

    private ApiReply<SwarmInventory> readWith(List<Item> networks) {
        Map<String, String> networkNames = new HashMap<>();
        networks.forEach(network -> networkNames.put(network.id(), network.name()));
        List<Item> items = new ArrayList<>();
        return addAll(items, list("/services", service -> toServiceItem(service, networkNames)))
                .flatMap(_ -> addAll(items, list("/secrets", DockerInventory::toSecretItem)))
                .flatMap(_ -> addAll(items, list("/configs", config -> toItem("config", config, specOf(config)))))
                .flatMap(_ -> addAll(items, new ApiReply.Ok<>(networks)))
                .flatMap(_ -> addAll(
                        items, api.list("/nodes", RawObject.class, node -> node).map(DockerInventory::toNodeItems)))
                .flatMap(_ ->
                        addAll(items, api.get("/swarm", ObjectNode.class).map(swarm -> List.of(toSettingsItem(swarm)))))
                .map(_ -> new SwarmInventory(items));
    }

    private ApiReply<List<Item>> list(String path, Function<RawObject, Item> toItem) {
        return api.list(path, RawObject.class, toItem);
    }

    private static ApiReply<Boolean> addAll(List<Item> items, ApiReply<List<Item>> reply) {
        return reply.map(listed -> items.addAll(listed.stream().sorted(BY_NAME).toList()));
    }

    private static Item toServiceItem(RawObject service, Map<String, String> networkNames) {
        ObjectNode spec = specOf(service);
        DockerPins.removePin(spec);
        DockerPins.removeConstraint(spec, SwarmService.REQUEUE_CONSTRAINT);
        if (spec.path("TaskTemplate") instanceof ObjectNode template) {
            template.remove("ForceUpdate");
        }
        boolean isJob = spec.path("Labels").has(CRON_LABEL)
                || (spec.at("/TaskTemplate/RestartPolicy/Condition").asText().equals("none")
                        && spec.at("/Mode/Replicated/Replicas").asInt() <= 1);
        if (isJob && spec.at("/Mode/Replicated") instanceof ObjectNode replicated) {
            replicated.remove("Replicas");
            spec.withObject("/Labels").remove(CRON_STATE_LABEL);
        }
        for (ObjectNode attachment : parentsOf("Target", spec.at("/TaskTemplate/Networks"))) {
            attachment.put("Target", networkNames.getOrDefault(text(attachment, "Target"), text(attachment, "Target")));
        }
        // A reference also has the object's name, and that object has its own fingerprint.
        parentsOf("SecretID", spec).forEach(reference -> reference.remove("SecretID"));
        parentsOf("ConfigID", spec).forEach(reference -> reference.remove("ConfigID"));
        return toItem("service", service, spec);
    }

    private static List<ObjectNode> parentsOf(String field, JsonNode tree) {
        return tree.findParents(field).stream().map(ObjectNode.class::cast).toList();
    }

    /** Docker does not reveal a secret's value, so two secrets are only the same if they have the same ID. */
    private static Item toSecretItem(RawObject secret) {
        return toItem("secret", secret, specOf(secret).put("ID", text(secret.id())));
    }

    /** A network has no spec, so one is assembled from its fields. Their order affects the fingerprint. */
    private static Item toNetworkItem(JsonNode network) {
        ObjectNode spec = DockerJson.JSON.createObjectNode().set("Name", network.get("Name"));
        for (String flag : List.of("Ingress", "Attachable", "Internal")) {
            spec.put(flag, network.path(flag).asBoolean());
        }
        for (String field : List.of("Driver", "IPAM", "Options", "Labels")) {
            spec.set(field, network.get(field));
        }
        return new Item(
                "network", text(text(network, "Id")), text(text(network, "Name")), fingerprint("network", spec));
    }

    /**
     * Returns one item for each host. A rejoin gives a host a second entry until the old one is removed, and the new entry
     * gets its settings a moment later, so an entry with settings is preferred. The role is ignored, because a rejoin
     * changes that too.
     */
    private static List<Item> toNodeItems(List<RawObject> nodes) {
        Map<String, ObjectNode> byHost = new TreeMap<>();
        for (RawObject node : nodes) {
            String host = node.host() == null ? "" : text(node.host().name());
            ObjectNode spec = specOf(node);
            spec.remove("Role");
            DockerSwarmAdministration.uncordon(spec);
            if (!host.isEmpty() && (!byHost.containsKey(host) || !hasDefaultSettings(spec))) {
                byHost.put(host, spec);
            }
        }
        List<Item> items = new ArrayList<>();
        byHost.forEach((host, spec) -> items.add(new Item("node", host, host, fingerprint("node " + host, spec))));
        return items;
    }

    private static boolean hasDefaultSettings(ObjectNode nodeSpec) {
        return nodeSpec.path("Labels").isEmpty()
                && text(nodeSpec, "Availability").equals(Availability.ACTIVE.label());
    }

    private static Item toSettingsItem(ObjectNode swarm) {
        ObjectNode settings = swarm.deepCopy().retain("Spec", "JoinTokens");
        DockerSwarmAdministration.undoSnapshotTrigger(settings.withObject("/Spec"));
        return new Item("swarm", text(swarm, "ID"), "settings or join tokens", fingerprint("swarm", settings));
    }

    private static ObjectNode specOf(RawObject object) {
        return Objects.requireNonNullElseGet(object.spec(), DockerJson.JSON::createObjectNode);
    }

    private static Item toItem(String kind, RawObject object, ObjectNode spec) {
        return new Item(kind, text(object.id()), text(spec, "Name"), fingerprint(kind, spec));
    }

    /** Returns a short hash of the spec. Empty parts are ignored, because Docker treats them like missing ones. */
    private static String fingerprint(String kind, JsonNode spec) {
        removeEmptyParts(spec);
        return StateDirectory.checksum(kind + spec).substring(0, FINGERPRINT_LENGTH);
    }

    /** Removes null and empty fields in place. Children come first, because that may leave their parent empty. */
    private static void removeEmptyParts(JsonNode node) {
        node.forEach(DockerInventory::removeEmptyParts);
        if (node instanceof ObjectNode object) {
            object.removeIf(part -> part.isNull() || (part.isContainerNode() && part.isEmpty()));
        }
    }
}
