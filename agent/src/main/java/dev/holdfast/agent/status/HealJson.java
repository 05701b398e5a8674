package dev.holdfast.agent.status;

import static dev.holdfast.agent.status.StatusJson.strings;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.HealStatus;
import dev.holdfast.swarm.core.cluster.DataRisk;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Outage;
import dev.holdfast.swarm.core.force.Diagnosis;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.managers.ManagersStatus;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** Healing as JSON: its state and plan, the maintenance of the managers, and the preview and result of {@code heal now}. */
public final class HealJson {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    private HealJson() {}

    /** The state and plan of healing. Has only {@code enabled} if the Swarm is not watched. */
    public static ObjectNode swarm(Optional<HealStatus> heal) {
        return heal.map(HealJson::swarm).orElseGet(() -> NODES.objectNode().put("enabled", false));
    }

    private static ObjectNode swarm(HealStatus heal) {
        ObjectNode node = NODES.objectNode()
                .put("enabled", true)
                .put("state", heal.state() == null ? null : heal.state().name())
                .put("detail", heal.stateDetail())
                .put("fault", heal.fault() == null ? null : heal.fault().label())
                .put("since", Objects.toString(heal.stateSince(), null))
                .put("observedAt", Objects.toString(heal.observedAt(), null))
                .put("policy", heal.mode().label())
                .put("configuredPolicy", heal.configuredMode().label())
                .put("policySetAt", Objects.toString(heal.modeSince(), null))
                .put("master", heal.master())
                .put("plan", heal.plan().kind())
                .put("reason", heal.plan().reasonLabel())
                .put("explanation", heal.plan().explanation())
                .put("waitingUntil", Objects.toString(heal.waitingUntil(), null))
                .put("attempts", heal.attempts())
                .put("nodeId", heal.nodeId())
                .put("clusterId", heal.clusterId());
        node.putObject("lineage")
                .put("epoch", heal.stateVersion().epoch())
                .put("index", heal.stateVersion().index());
        Outage outage = heal.outage();
        if (outage != null) {
            ObjectNode services = node.putObject("services")
                    .put("known", outage.known())
                    .put("running", outage.running())
                    .put("here", outage.here() == Outage.NOT_KNOWN ? null : Integer.valueOf(outage.here()))
                    .put("text", outage.text());
            strings(services.putArray("missing"), Excerpt.of(outage.missing()));
            strings(services.putArray("expectedBack"), outage.expectedBack());
        }
        ServiceHealth health = heal.services();
        if (health != null) {
            ObjectNode services = node.putObject("services")
                    .put("known", true)
                    .put("total", health.services())
                    .put("networkUp", health.networkUp())
                    .put("checkedAt", Objects.toString(health.checkedAt(), null))
                    .put("text", health.text());
            strings(services.putArray("missing"), Excerpt.of(health.missing()));
            strings(
                    services.putArray("unnamedVolumes"),
                    Excerpt.of(List.<DataRisk>of().stream()
                            .filter(DataRisk::unnamedVolume)
                            .map(DataRisk::service)
                            .toList()));
            strings(services.putArray("notChecked"), Excerpt.of(health.notChecked()));
            strings(
                    services.putArray("faults"),
                    Excerpt.of(
                            health.faults().stream().map(fault -> fault.text()).toList()));
            Plan cure = heal.cure();
            if (!(cure instanceof Plan.Nothing)) {
                services.put("cure", cure.kind() + ": " + cure.explanation());
            }
        }
        Diagnosis diagnosis = heal.diagnosis();
        if (diagnosis != null) {
            ObjectNode diagnosisJson = node.putObject("diagnosis")
                    .put("reason", diagnosis.reason().label())
                    .put("text", diagnosis.text());
            strings(diagnosisJson.putArray("steps"), diagnosis.steps());
        }
        ArrayNode conditions = node.putArray("conditions");
        heal.conditions()
                .forEach(checked -> conditions
                        .addObject()
                        .put("holds", checked.objection() == null)
                        .put("text", checked.sentence())
                        .put(
                                "objection",
                                checked.objection() == null
                                        ? null
                                        : checked.objection().explanation()));
        HealStatus.LastForce last = heal.lastForce();
        if (last == null) {
            node.putNull("lastForce");
        } else {
            node.putObject("lastForce")
                    .put("at", last.at().toString())
                    .put(
                            "result",
                            last.result() == null ? "unknown" : last.result().label());
        }
        ObjectNode forces = node.putObject("forces");
        new TreeMap<>(heal.forces()).forEach((result, count) -> forces.put(result.label(), count));
        ObjectNode refusals = node.putObject("refusals");
        new TreeMap<>(heal.refusals()).forEach((reason, count) -> refusals.put(reason.label(), count));
        ArrayNode managers = node.putArray("managers");
        heal.managers().forEach(manager -> managers.add(manager(manager)));
        node.put("leader", heal.leader() == null ? null : heal.leader().displayName());
        return node;
    }

    private static ObjectNode manager(Manager manager) {
        return NODES.objectNode()
                .put("id", manager.id())
                .put("hostname", manager.hostname())
                .put("endpoint", Objects.toString(manager.endpoint(), null))
                .put("reachability", manager.reachability())
                .put("leader", manager.leader());
    }

    /** The maintenance of the managers. */
    public static ObjectNode managers(ManagersStatus status) {
        ObjectNode node = NODES.objectNode().put("mode", status.mode().label()).put("wanted", status.wanted());
        ArrayNode tasks = node.putArray("tasks");
        status.tasks()
                .forEach(task -> tasks.addObject()
                        .put("task", task.task().label())
                        .put("plan", task.plan())
                        .put("reason", task.reason())
                        .put("explanation", task.explanation())
                        .put("waitingUntil", Objects.toString(task.waitingUntil(), null)));
        ObjectNode repairs = node.putObject("repairs");
        for (Action action : HealStatus.REPAIRS) {
            HealStatus.Count count = status.repairs().getOrDefault(action, HealStatus.Count.NONE);
            repairs.putObject(action.label()).put("success", count.succeeded()).put("failure", count.failed());
        }
        return node;
    }
}
