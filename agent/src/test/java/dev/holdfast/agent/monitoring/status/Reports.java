package dev.holdfast.agent.monitoring.status;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.agent.runtime.text.JsonCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Test fixtures for status reports. A test writes only the JSON fields that
 * matter to it; this class adds the required ones and parses the result with the production codec.
 */
public final class Reports {
    private static final ObjectMapper JSON = new ObjectMapper();

    private Reports() {}

    public static JsonNode parse(String json) {
        try {
            return JSON.readTree(json);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static <T> T read(JsonNode tree, Class<T> type) {
        try {
            return JsonCodec.read(tree, type);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Adds the missing required fields to the JSON of a {@link HostReport}, in place. */
    public static JsonNode withHostDefaults(JsonNode status) {
        addDefaults(status, "{'config': {}, 'peers': {'enabled': true}}");
        status.path("instances")
                .forEach(instance -> addDefaults(
                        instance, "{'state': 'BACKUP', 'since': '2020-01-01T00:00:00Z', 'transport': 'multicast'}"));
        withSwarmDefaults(status.path("swarm"));
        return status;
    }

    /** Adds the missing required fields to the JSON of a {@link SwarmReport}, in place. */
    public static JsonNode withSwarmDefaults(JsonNode swarm) {
        for (int i = 0; i < swarm.path("managers").size(); i++) {
            JsonNode manager = swarm.path("managers").get(i);
            if (!manager.isEmpty()) {
                addDefaults(manager, "{'id': 'manager" + i + "'}");
            }
        }
        return addDefaults(swarm, "{'policy': 'guarded', 'plan': 'nothing-to-do', 'stateVersion': {}}");
    }

    /**
     * Builds a cluster report from JSON with an {@code agents} array. The address "this host" marks the local agent.
     */
    public static ClusterReport cluster(JsonNode cluster, Instant now) {
        for (JsonNode agent : cluster.path("agents")) {
            withHostDefaults(agent.path("status"));
            addDefaults(agent, "{'self': " + agent.path("address").asText().equals("this host") + "}");
        }
        return ClusterReport.of(List.of(read(cluster.path("agents"), ClusterReport.Agent[].class)), now);
    }

    public static PeersStatus.Peer connectedPeer(String name, String address) {
        return peer(name, address, 0, Optional.empty());
    }

    public static PeersStatus.Peer disconnectedPeer(String name, String address, long heardSecondsAgo, String error) {
        return peer(name, address, heardSecondsAgo, Optional.of(error));
    }

    private static PeersStatus.Peer peer(String name, String address, long heardSecondsAgo, Optional<String> error) {
        return new PeersStatus.Peer(
                Optional.of(name),
                Optional.of(address),
                /* member= */ true,
                /* connected= */ error.isEmpty(),
                Optional.of(heardSecondsAgo),
                /* master= */ false,
                /* swarmState= */ Optional.empty(),
                error);
    }

    /** Adds the fields of {@code defaults}, which is JSON with single quotes, that the node lacks. */
    private static JsonNode addDefaults(JsonNode node, String defaults) {
        if (node instanceof ObjectNode object) {
            parse(defaults.replace('\'', '"')).forEachEntry(object::putIfAbsent);
        }
        return node;
    }
}
