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

        void apply(ObjectNode spec) {
            if (text(spec.path("UpdateConfig"), field).equals(unsafe)) {
                spec.withObject("/UpdateConfig").put(field, safe);
                spec.withObject("/Labels").put(label(), "suspended");
            }
        }

        boolean isAppliedTo(ObjectNode spec) {
            return spec.path("Labels").has(label());
        }

        void undo(ObjectNode spec) {
            if (isAppliedTo(spec)) {
                spec.withObject("/Labels").remove(label());
                spec.withObject("/UpdateConfig").put(field, unsafe);
            }
        }
    }

    private static final UpdateOverride STOP_FIRST = new UpdateOverride("Order", "start-first", "stop-first");

    /**
     * Swarm treats adding a pin as a service update, and two update settings would defeat the pin. With
     * {@code start-first}, an unpinned pending task may start on any host until a pinned task runs. With
     * {@code rollback}, the first failed task would remove the pin. See {@code Updater.updateTask} and
     * {@code Updater.Run} in SwarmKit.
     */
    private static final List<UpdateOverride> OVERRIDES_WHILE_PINNED =
            List.of(STOP_FIRST, new UpdateOverride("FailureAction", "rollback", "pause"));

    private DockerPins() {}

    /** Pins the spec to the host, in place of any earlier pin. Labels record the edits for {@link #removePin}. */
    static void addPin(ObjectNode spec, String host) {
        removePin(spec);
        spec.withObject("/Labels").put(SwarmService.PIN_LABEL, host);
        spec.withArray("/TaskTemplate/Placement/Constraints").add(SwarmService.constraintFor(host));
        OVERRIDES_WHILE_PINNED.forEach(setting -> setting.apply(spec));
    }

    /**
     * Replaces the update order {@code start-first}, and returns whether the spec had it. Changing a constraint may
     * restart a task (see {@link ServiceRollout}), and the new task would then start beside the old one.
     */
    static boolean suspendStartFirst(ObjectNode spec) {
        STOP_FIRST.apply(spec);
        return STOP_FIRST.isAppliedTo(spec);
    }

    /** Undoes {@link #suspendStartFirst}, unless a temporary pin still needs it. */
    static void restoreStartFirst(ObjectNode spec) {
        if (!spec.path("Labels").has(SwarmService.PIN_LABEL)) {
            STOP_FIRST.undo(spec);
        }
    }

    /**
     * Removes only the constraint of a pin that has suspended {@code start-first}, and returns true. Removes any other
     * pin completely, and returns false.
     */
    static boolean beginRemoval(ObjectNode spec) {
        if (!STOP_FIRST.isAppliedTo(spec)) {
            removePin(spec);
            return false;
        }
        removeConstraint(spec, SwarmService.constraintFor(text(spec.path("Labels"), SwarmService.PIN_LABEL)));
        return true;
    }

    /** Removes the rest of a pin after {@link #beginRemoval}. An identical constraint that is left is the user's. */
    static void finishRemoval(ObjectNode spec) {
        OVERRIDES_WHILE_PINNED.forEach(setting -> setting.undo(spec));
        if (spec.path("Labels") instanceof ObjectNode labels) {
            labels.remove(SwarmService.PIN_LABEL);
        }
    }

    /** Returns whether a pin has replaced the update order {@code start-first} of the service with these labels. */
    static boolean suspendsStartFirst(Map<String, String> labels) {
        return labels.containsKey(STOP_FIRST.label());
    }

    /** Undoes {@link #addPin}. */
    static void removePin(ObjectNode spec) {
        if (!(spec.path("Labels") instanceof ObjectNode labels)) {
            return;
        }
        OVERRIDES_WHILE_PINNED.forEach(setting -> setting.undo(spec));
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
