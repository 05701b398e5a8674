package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.cluster.SwarmInventory.Item;
import dev.holdfast.swarm.docker.DockerJson.RawObject;
import dev.holdfast.swarm.host.StateDirectory;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Reads the {@link SwarmInventory}: the objects that users have created or changed, each with a fingerprint (a hash of
 * its spec). After a split-brain, Holdfast compares the inventories of both sides.
 */
record DockerInventory(DockerApi api) {
    private static final int FINGERPRINT_LENGTH = 16;

    /** The kinds of object that Docker can list, in the order of the inventory. */
    private enum Kind {
        SERVICE("service", "/services"),
        SECRET("secret", "/secrets"),
        CONFIG("config", "/configs"),
        NETWORK("network", "/networks" + DockerApi.filter("scope", "swarm")),
        NODE("node", "/nodes");

        private final String label;
        private final String listPath;

        Kind(String label, String listPath) {
            this.label = label;
            this.listPath = listPath;
        }
    }

    /** Returns the inventory, or the failure of the first request that fails. */
    ApiReply<SwarmInventory> read() {
        return listAllItems().map(SwarmInventory::new);
    }

    private ApiReply<List<Item>> listAllItems() {
        List<Item> items = new ArrayList<>();
        for (Kind kind : Kind.values()) {
            ApiReply<List<Item>> reply = listItems(kind);
            if (!(reply instanceof ApiReply.Ok<List<Item>>(List<Item> itemsOfKind))) {
                return reply;
            }
            items.addAll(itemsOfKind);
        }
        return api.get("/swarm", ObjectNode.class).map(swarm -> {
            items.add(toSettingsItem(swarm));
            return items;
        });
    }

    private ApiReply<List<Item>> listItems(Kind kind) {
        Comparator<Item> byName = Comparator.comparing(Item::name).thenComparing(Item::id);
        return api.list(kind.listPath, RawObject.class, object -> toItem(kind, object))
                .map(items ->
                        items.stream().flatMap(Optional::stream).sorted(byName).toList());
    }

    private static Item toSettingsItem(ObjectNode swarm) {
        String fingerprint = fingerprint(swarm.deepCopy().retain("Spec", "JoinTokens"));
        return new Item("swarm", text(swarm, "ID"), "settings or join tokens", fingerprint);
    }

    /** Converts an object. Returns empty for the ingress network and for a node with default settings. */
    private static Optional<Item> toItem(Kind kind, RawObject object) {
        ObjectNode spec = object.spec();
        return spec == null ? toItemWithoutSpec(kind, object) : toItemWithSpec(kind, object, spec);
    }

    /** Converts a network. It needs no fingerprint, because it cannot be changed, only recreated under another ID. */
    private static Optional<Item> toItemWithoutSpec(Kind kind, RawObject network) {
        if (network.ingress()) {
            return Optional.empty();
        }
        return Optional.of(new Item(kind.label, text(network.id()), text(network.name()), /* fingerprint= */ ""));
    }

    /** Converts a service, secret, config or node. */
    private static Optional<Item> toItemWithSpec(Kind kind, RawObject object, ObjectNode spec) {
        removeAutomaticServiceEdits(spec);
        removeAutomaticNodeEdits(spec);
        if (kind == Kind.NODE && hasDefaultSettings(spec)) {
            return Optional.empty();
        }
        // Nodes are named after their host. All other objects have a name in their spec.
        String name = object.host() != null ? text(object.host().name()) : text(spec, "Name");
        return Optional.of(new Item(kind.label, text(object.id()), name, fingerprint(spec)));
    }

    /** Removes the restart counter and Holdfast's placement constraint, if the spec has them. */
    private static void removeAutomaticServiceEdits(ObjectNode spec) {
        if (spec.path("TaskTemplate") instanceof ObjectNode template) {
            template.remove("ForceUpdate");
            DockerPins.removePin(spec);
        }
    }

    /** Removes the role and Holdfast's drain or pause, because a recovery changes them without a user's involvement. */
    private static void removeAutomaticNodeEdits(ObjectNode spec) {
        spec.remove("Role");
        DockerSwarmAdministration.uncordon(spec);
    }

    private static boolean hasDefaultSettings(ObjectNode nodeSpec) {
        return nodeSpec.path("Labels").isEmpty()
                && text(nodeSpec, "Availability").equals(Availability.ACTIVE.label());
    }

    /** Returns a short hash of the spec. Empty parts are ignored, because Docker treats them like missing ones. */
    private static String fingerprint(JsonNode spec) {
        JsonNode copy = spec.deepCopy();
        removeEmptyParts(copy);
        return StateDirectory.checksum(copy.toString()).substring(0, FINGERPRINT_LENGTH);
    }

    /** Removes null and empty fields in place. Children come first, because that may leave their parent empty. */
    private static void removeEmptyParts(JsonNode node) {
        node.forEach(DockerInventory::removeEmptyParts);
        if (node instanceof ObjectNode object) {
            object.removeIf(part -> part.isNull() || (part.isContainerNode() && part.isEmpty()));
        }
    }
}
