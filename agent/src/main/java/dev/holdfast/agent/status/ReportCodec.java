package dev.holdfast.agent.status;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.history.Event;
import dev.holdfast.agent.text.JsonCodec;
import dev.holdfast.agent.text.Printable;
import dev.holdfast.swarm.core.finding.Advice;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Reports as they travel between hosts and to the page. */
public final class ReportCodec {
    /** The limits leave room for an agent with 255 instances. */
    private static final ObjectMapper LIMITED = new ObjectMapper(JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(32)
                    .maxTokenCount(50_000)
                    .build())
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build());

    private static final List<String> COUNTERS = List.of("advertsSent", "advertsReceived");
    private static final List<String> DETAILS = List.of("reason", "family", "heldAddresses", "transitions", "hooks");
    private static final int PAGE_EVENTS = 200;

    private ReportCodec() {}

    /** Reads another host's report. Its name is that of its certificate. People paste commands into a shell, so none may come from there. */
    public static HostReport read(String name, String json) throws IOException {
        if (!(JsonCodec.filtered(LIMITED.readTree(json), Printable::shortLine) instanceof ObjectNode status)) {
            throw new IOException("not an object");
        }
        limit(status, "problems", ClusterFindings.MAX_PER_HOST);
        String advice = Advice.remedy(Code.OTHER, name);
        for (String field : List.of("remedy", "advice")) {
            status.findParents(field).forEach(parent -> ((ObjectNode) parent).put(field, advice));
        }
        status.findParents("steps")
                .forEach(parent -> ((ObjectNode) parent).putArray("steps").add(advice));
        return JsonCodec.read(status.put("node", name), HostReport.class);
    }

    /** {@return the report without counters and details} */
    public static String brief(HostReport report) {
        ObjectNode status = (ObjectNode) JsonCodec.tree(report);
        for (JsonNode instance : status.path("instances")) {
            ((ObjectNode) instance)
                    .remove(COUNTERS)
                    .remove(DETAILS)
                    .removeIf(field -> field.isContainerNode() && field.isEmpty());
        }

        return status.toString();
    }

    /** What the page gets, and a checksum that changes only if there is news. */
    public record ForPage(String json, String checksum) {}

    /** {@return the report without what changes all the time, and with the latest events} */
    public static ForPage forPage(ClusterReport report, List<Event> history) {
        ObjectNode cluster = (ObjectNode) JsonCodec.tree(report);
        cluster.set(
                "history", JsonCodec.tree(history.subList(Math.max(0, history.size() - PAGE_EVENTS), history.size())));
        for (JsonNode status : cluster.findValues("status")) {
            ((ObjectNode) status).remove("process");
            status.withObjectProperty("swarm").remove("observedAt");
            status.path("instances").forEach(instance -> ((ObjectNode) instance).remove(COUNTERS));
        }
        return new ForPage(
                cluster.toString(), StateFolder.checksum(cluster.without("at").toString()));
    }

    private static void limit(ObjectNode status, String list, int items) {
        List<JsonNode> first = status.path(list).valueStream().limit(items).toList();
        status.putArray(list).addAll(first);
    }

    /** A Swarm that is not watched is {@code {"enabled": false}}. */
    static final class NoSwarm extends JsonSerializer<Object> {
        @Override
        public void serialize(Object none, JsonGenerator out, SerializerProvider context) throws IOException {
            context.defaultSerializeValue(Map.of("enabled", false), out);
        }
    }

    static final class MaybeSwarm extends JsonDeserializer<SwarmReport> {
        @Override
        public @Nullable SwarmReport deserialize(JsonParser in, DeserializationContext context) throws IOException {
            JsonNode swarm = context.readTree(in);
            return swarm.path("enabled").asBoolean() ? context.readTreeAsValue(swarm, SwarmReport.class) : null;
        }
    }
}
