package dev.holdfast.agent.monitoring.status.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.swarm.host.StateDirectory;
import java.io.IOException;
import java.util.List;

/**
 * Converts status reports to and from JSON for their two remote readers: other agents and the web status page. A
 * report from another host is untrusted input, so it is bounded and sanitized when it is read.
 */
public final class ReportCodec {
    /** The limits leave room for an agent with 255 instances. */
    private static final ObjectMapper BOUNDED_MAPPER = new ObjectMapper(JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(32)
                    .maxTokenCount(50_000)
                    .build())
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build());

    /** The keys of a VRRP instance whose values change with every advertisement. */
    private static final List<String> COUNTER_KEYS = List.of("advertisementsSent", "advertisementsReceived");

    /** The keys of a VRRP instance that a comparison of the hosts does not need. */
    private static final List<String> DETAIL_KEYS = List.of("reason", "family", "heldAddresses", "transitions");

    private static final int MAX_PAGE_EVENTS = 200;

    private ReportCodec() {}

    /**
     * Parses another host's report. Its findings are marked as remote, whatever it claims, so that
     * none of the commands that it suggests reach an operator.
     *
     * @param name the host's name from its TLS certificate, which overrides the name in the report
     * @throws IOException if the JSON is not a valid report or exceeds the limits
     */
    public static HostReport readPeerReport(String name, String json) throws IOException {
        if (!(JsonCodec.mapStrings(BOUNDED_MAPPER.readTree(json), Printable::shortLine) instanceof ObjectNode status)) {
            throw new IOException("not an object");
        }
        List<ObjectNode> problems = status.path("problems")
                .valueStream()
                .filter(JsonNode::isObject)
                .limit(HostReport.MAX_PROBLEMS)
                .map(problem -> ((ObjectNode) problem)
                        .put("host", name)
                        .put("remote", true)
                        .<ObjectNode>without("effects"))
                .toList();
        status.putArray("problems").addAll(problems);
        return JsonCodec.read(status.put("node", name), HostReport.class);
    }

    /**
     * Serializes the report for another agent, which writes the steps of each remedy by itself.
     *
     * @param brief whether to omit the counters and details of the VRRP instances, for large clusters
     */
    public static String writeForPeer(HostReport report, boolean brief) {
        JsonNode status = JsonCodec.toTree(report);
        status.findParents("remedySteps").forEach(finding -> ((ObjectNode) finding).remove("remedySteps"));
        if (brief) {
            for (JsonNode instance : status.path("instances")) {
                ((ObjectNode) instance)
                        .remove(COUNTER_KEYS)
                        .remove(DETAIL_KEYS)
                        .removeIf(field -> field.isContainerNode() && field.isEmpty());
            }
        }
        return status.toString();
    }

    /** The JSON for the status page, and a checksum of that JSON without its timestamp, to detect changes. */
    public record PageJson(String json, String checksum) {}

    /**
     * Serializes the report with the latest events. Constantly changing values are omitted to avoid needless
     * updates.
     */
    public static PageJson writeForPage(ClusterReport report, List<? extends Record> history) {
        ObjectNode cluster = (ObjectNode) JsonCodec.toTreeForDisplay(report);
        cluster.set(
                "history",
                JsonCodec.toTreeForDisplay(
                        history.subList(Math.max(0, history.size() - MAX_PAGE_EVENTS), history.size())));
        for (JsonNode status : cluster.path("agents").findValues("status")) {
            ((ObjectNode) status).remove("process");
            if (status.path("swarm") instanceof ObjectNode swarm) {
                swarm.remove("observedAt");
            }
            status.path("instances").forEach(instance -> ((ObjectNode) instance).remove(COUNTER_KEYS));
        }
        return new PageJson(
                cluster.toString(),
                StateDirectory.checksum(cluster.without("at").toString()));
    }
}
