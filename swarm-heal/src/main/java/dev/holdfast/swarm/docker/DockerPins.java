package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import java.util.List;
import java.util.Map;

/** Edits a service's spec to add or remove a pin, the constraint that keeps it on the host with its data. */
final class DockerPins {
    /**
     * A field of {@code UpdateConfig} whose unsafe value is replaced while a service is pinned. A label records the
     * replacement.
     */
    private record UpdateOverride(String field, String unsafe, String safe) {
        String label() {
            return SwarmService.PIN_LABEL + "." + unsafe;
        }
    }

    /**
     * Swarm treats adding a pin as a service update, and two update settings would defeat the pin. With
     * {@code start-first}, an unpinned pending task may start on any host until a pinned task runs. With
     * {@code rollback}, the first failed task would remove the pin. See {@code Updater.updateTask} and
     * {@code Updater.Run} in SwarmKit.
     */
    private static final List<UpdateOverride> OVERRIDES_WHILE_PINNED = List.of(
            new UpdateOverride("Order", "start-first", "stop-first"),
            new UpdateOverride("FailureAction", "rollback", "pause"));

    private DockerPins() {}

    /** Pins the spec to the host, in place of any earlier pin. Labels record the edits for {@link #removePin}. */
    static void addPin(ObjectNode spec, String host) {
        removePin(spec);
        spec.withObject("/Labels").put(SwarmService.PIN_LABEL, host);
        spec.withArray("/TaskTemplate/Placement/Constraints").add(SwarmService.constraintFor(host));
        for (UpdateOverride setting : OVERRIDES_WHILE_PINNED) {
            if (text(spec.path("UpdateConfig"), setting.field()).equals(setting.unsafe())) {
                spec.withObject("/UpdateConfig").put(setting.field(), setting.safe());
                spec.withObject("/Labels").put(setting.label(), "suspended");
            }
        }
    }

    /** Returns whether a pin has replaced the update order {@code start-first} of the service with these labels. */
    static boolean suspendsStartFirst(Map<String, String> labels) {
        return labels.containsKey(OVERRIDES_WHILE_PINNED.getFirst().label());
    }

    /** Undoes {@link #addPin}. */
    static void removePin(ObjectNode spec) {
        if (!(spec.path("Labels") instanceof ObjectNode labels)) {
            return;
        }
        for (UpdateOverride setting : OVERRIDES_WHILE_PINNED) {
            if (labels.has(setting.label())) {
                labels.remove(setting.label());
                spec.withObject("/UpdateConfig").put(setting.field(), setting.unsafe());
            }
        }
        JsonNode pinnedHost = labels.remove(SwarmService.PIN_LABEL);
        if (pinnedHost != null) {
            removeConstraint(spec, SwarmService.constraintFor(pinnedHost.asText()));
        }
    }

    /** Removes only the last occurrence of the constraint, because an identical earlier one is the user's. */
    static void removeConstraint(ObjectNode spec, String constraint) {
        if (spec.at("/TaskTemplate/Placement/Constraints") instanceof ArrayNode constraints) {
            List<String> expressions =
                    constraints.valueStream().map(JsonNode::asText).toList();
            // If an operator has already removed the constraint, the index is -1, which ArrayNode.remove ignores.
            constraints.remove(expressions.lastIndexOf(constraint));
            if (constraints.isEmpty()) {
                spec.withObject("/TaskTemplate/Placement").remove("Constraints");
            }
        }
    }
}
