package dev.holdfast.agent.status;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.HealPreview;
import dev.holdfast.swarm.Plan;
import dev.holdfast.swarm.SwarmHealer;
import dev.holdfast.swarm.managers.ManagersStatus;

/** The preview and the result of {@code heal now}, as JSON. */
public final class HealJson {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    private HealJson() {}

    /** The maintenance of the managers. */
    public static ObjectNode managers(ManagersStatus status) {
        return ManagersJson.of(status);
    }

    /** What {@code heal now} would do. */
    public static ObjectNode preview(HealPreview preview) {
        ObjectNode node = NODES.objectNode()
                .put("state", preview.state() == null ? null : preview.state().name())
                .put("detail", preview.stateDetail())
                .put("wouldForce", preview.plan() instanceof Plan.Act)
                .put("advertise", preview.plan() instanceof Plan.Act force ? force.subject() : null)
                .put("reason", preview.plan().reasonLabel())
                .put("explanation", preview.plan().explanation());
        ArrayNode managers = node.putArray("managers");
        preview.managers()
                .forEach(asked -> managers.addObject()
                        .put("name", asked.manager().displayName())
                        .put("answer", asked.answer().label()));
        ArrayNode overruled = node.putArray("overruled");
        preview.overruled()
                .forEach(plan ->
                        overruled.addObject().put("reason", plan.reasonLabel()).put("text", plan.explanation()));
        return node;
    }

    /** What {@code heal now} did. */
    public static ObjectNode outcome(SwarmHealer.HealOutcome outcome) {
        return NODES.objectNode()
                .put(
                        "result",
                        outcome.result() == null ? null : outcome.result().label())
                .put("detail", outcome.detail())
                .put("reason", outcome.plan().reasonLabel())
                .put("explanation", outcome.plan().explanation());
    }
}
