package dev.holdfast.agent.status;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.notify.NotifyEvent;
import dev.holdfast.agent.track.TrackerEffect;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.status.EngineStatus.GroupStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** The status as JSON: the answer of {@code /api/v1/status} and of {@code holdfast status --json}. Holds no secrets. */
public final class StatusJson {
    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    private StatusJson() {}

    /** The whole status. */
    public static ObjectNode of(AgentStatus status) {
        ObjectNode root = NODES.objectNode().put("node", status.node()).put("version", status.version());
        Problem.write(HostProblems.of(status), root.putArray("problems"));
        ObjectNode configuration =
                root.putObject("config").put("file", status.configuration().file());
        strings(configuration.putArray("warnings"), status.configuration().warnings());
        ArrayNode instances = root.putArray("instances");
        status.instances().forEach(instance -> instances.add(instance(instance, status)));
        ArrayNode groups = root.putArray("groups");
        status.vrrp().groups().forEach(group -> groups.add(group(group, status)));
        root.put("startsAt", status.vrrp().startsAt().map(Instant::toString).orElse(null));
        ObjectNode stray = root.putObject("strayRejects");
        status.strayRejects().forEach((name, reasons) -> counts(stray.putObject(name), reasons));
        root.set("swarm", HealJson.swarm(status.swarm()));
        status.managers().ifPresent(managers -> root.set("managers", HealJson.managers(managers)));
        root.set("peers", peers(status.peers()));
        root.putObject("process")
                .put("reloads", status.process().reloads())
                .put("reloadsRefused", status.process().reloadsRefused())
                .put("logLinesDropped", status.process().logLinesDropped())
                .put("fifoEventsLost", status.process().fifoEventsLost())
                .put("socketEventsLost", status.process().socketEventsLost());
        ArrayNode timeline = root.putArray("timeline");
        status.timeline().forEach(entry -> timeline.add(entry(entry)));
        return root;
    }

    /** Removes counters, empty lists, default settings and older events from a status. {@return the same object} */
    public static ObjectNode minimal(ObjectNode status) {
        ObjectNode defaults = NODES.objectNode()
                .put("trackInterface", true)
                .put("preempt", true)
                .put("downTimerAdverts", 3);
        for (JsonNode instance : status.path("instances")) {
            ((ObjectNode) instance)
                    .remove(List.of(
                            "reason",
                            "family",
                            "heldAddresses",
                            "advertsSent",
                            "advertsReceived",
                            "transitions",
                            "hooks"))
                    .removeIf(field -> field.isContainerNode() && field.isEmpty())
                    .properties()
                    .removeAll(defaults.properties());
        }
        List<JsonNode> latest = status.path("timeline").valueStream().limit(10).toList();
        status.putArray("timeline").addAll(latest);
        return status;
    }

    private static ObjectNode entry(Timeline.Entry entry) {
        return NODES.objectNode()
                .put("at", entry.at().toString())
                .put("kind", entry.kind().label())
                .put("subject", entry.subject())
                .put("what", entry.what())
                .put("reason", entry.reason())
                .put("detail", entry.detail());
    }

    private static ObjectNode instance(AgentStatus.Instance instance, AgentStatus status) {
        InstanceStatus vrrp = instance.vrrp();
        InstanceSpec spec = vrrp.spec();
        ObjectNode node = NODES.objectNode()
                .put("name", spec.name())
                .put("state", vrrp.state().name())
                .put("since", vrrp.since().toString())
                .put("reason", vrrp.reason().text())
                .put("priority", spec.priority())
                .put("effectivePriority", vrrp.effectivePriority())
                .put("vrid", spec.virtualRouterId())
                .put("version", spec.version().number())
                .put("family", spec.family().name().toLowerCase(Locale.ROOT))
                .put("interface", spec.interfaceName())
                .put("transport", spec.transport() instanceof Transport.Unicast ? "unicast" : "multicast")
                .put("trackInterface", spec.followsInterface())
                .put("preempt", spec.preempt())
                .put("downTimerAdverts", spec.downTimerAdverts())
                .put("advertIntervalMillis", spec.advertInterval().toMillis());
        spec.virtualMac()
                .ifPresent(mac -> node.putObject("virtualMac")
                        .put("interface", mac.interfaceName())
                        .put("address", mac.addressText()));
        strings(node.putArray("addresses"), spec.addresses());
        strings(node.putArray("excludedAddresses"), spec.excludedAddresses());
        strings(node.putArray("heldAddresses"), vrrp.heldAddresses());
        if (vrrp.masterAddress().isPresent()) {
            node.putObject("master")
                    .put("address", vrrp.masterAddress().get().toString())
                    .put("priority", vrrp.masterPriority());
        } else {
            node.putNull("master");
        }
        strings(node.putArray("faults"), vrrp.faults());
        ArrayNode conflicts = node.putArray("vipConflicts");
        vrrp.conflicts()
                .forEach(conflict -> conflicts
                        .addObject()
                        .put("address", conflict.address().toString())
                        .put("mac", conflict.mac())
                        .put("since", conflict.since().toString())
                        .put("advice", VipConflict.ADVICE));
        vrrp.clock()
                .ifPresent(clock -> node.putObject("clockDifference")
                        .put("address", clock.host().toString())
                        .put("secondsAhead", clock.secondsAhead())
                        .put("text", clock.toString()));
        node.put("advertsSent", vrrp.advertsSent()).put("advertsReceived", vrrp.advertsReceived());
        counts(node.putObject("rejected"), vrrp.rejected());
        ArrayNode refused = node.putArray("refused");
        vrrp.refused()
                .forEach(sender -> refused.addObject()
                        .put("address", sender.host().toString())
                        .put("reason", sender.reason().label()));
        ObjectNode transitions = node.putObject("transitions");
        new TreeMap<>(vrrp.transitions()).forEach((state, count) -> transitions.put(state.name(), count));
        ArrayNode trackers = node.putArray("trackers");
        instance.trackers().forEach(tracker -> trackers.add(tracker(tracker)));
        hooks(node, status, spec.name());
        return node;
    }

    private static ObjectNode group(GroupStatus group, AgentStatus status) {
        ObjectNode node = NODES.objectNode()
                .put("name", group.name())
                .put("state", group.state().name())
                .put("since", group.since().toString());
        strings(node.putArray("members"), group.members());
        hooks(node, status, NotifyEvent.groupSubject(group.name()));
        return node;
    }

    private static void hooks(ObjectNode node, AgentStatus status, String subject) {
        node.putObject("hooks")
                .put("succeeded", status.hooks().succeeded().getOrDefault(subject, 0L))
                .put("failed", status.hooks().failed().getOrDefault(subject, 0L))
                .put("dropped", status.hooks().dropped().getOrDefault(subject, 0L));
    }

    private static ObjectNode tracker(TrackerEffect contribution) {
        return NODES.objectNode()
                .put("name", contribution.tracker().name())
                .put("kind", contribution.tracker().kind().label())
                .put("state", contribution.tracker().state().name())
                .put("detail", contribution.tracker().detail())
                .put("weight", contribution.weight())
                .put("points", contribution.points())
                .put("fault", contribution.fault());
    }

    static void strings(ArrayNode array, Collection<?> values) {
        values.forEach(value -> array.add(value.toString()));
    }

    private static void counts(ObjectNode node, Map<RejectReason, Long> reasons) {
        new TreeMap<>(reasons).forEach((reason, count) -> node.put(reason.label(), count));
    }

    private static ObjectNode peers(PeersStatus peers) {
        ObjectNode node = NODES.objectNode()
                .put("enabled", peers.on())
                .put("detail", peers.detail())
                .put("configured", peers.configured())
                .put("confirmed", peers.confirmed())
                .put("awaitsSigning", peers.awaitsSigning())
                .put("connected", peers.connected());
        ArrayNode agents = node.putArray("agents");
        peers.peers()
                .forEach(peer -> agents.addObject()
                        .put("name", peer.name())
                        .put("address", peer.address())
                        .put("counts", peer.counts())
                        .put("connected", peer.connected())
                        .put("heardSecondsAgo", peer.heardSecondsAgo().orElse(null))
                        .put("master", peer.master())
                        .put("swarmState", peer.swarmState())
                        .put("reason", peer.reason()));
        ObjectNode requests = node.putObject("requests");
        new TreeMap<>(peers.requests()).forEach((type, results) -> {
            ObjectNode counts = requests.putObject(type);
            new TreeMap<>(results).forEach(counts::put);
        });
        ObjectNode refused = node.putObject("refused");
        new TreeMap<>(peers.refused()).forEach((reason, count) -> refused.put(reason.label(), count));
        return node;
    }
}
