package dev.holdfast.agent.views;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.status.ClusterProblems;
import dev.holdfast.agent.status.PeersStatus;
import dev.holdfast.agent.text.Printable;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Gatherers;

/** {@code holdfast status --all}: asks the other agents for their status over the channel, all at once. */
public final class ClusterStatusCollector {

    /** How long another agent may take. */
    public static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** With more instances on all other hosts together, or more hosts, each is asked for a brief status. */
    private static final int MAX_INSTANCES_FOR_FULL_STATUS = 300;

    private static final int MAX_HOSTS_FOR_FULL_STATUS = 12;

    /** A running agent reports every second. */
    private static final long ALIVE_WITHIN_SECONDS = 1;

    /** The limits leave room for an agent with 255 instances. */
    private static final ObjectMapper JSON = new ObjectMapper(JsonFactory.builder()
            .streamReadConstraints(StreamReadConstraints.builder()
                    .maxNestingDepth(32)
                    .maxTokenCount(50_000)
                    .build())
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build());

    private final BiFunction<String, PeerRequest, PeerReply> channel;

    /** @param channel asks an agent by its name */
    public ClusterStatusCollector(BiFunction<String, PeerRequest, PeerReply> channel) {
        this.channel = channel;
    }

    /**
     * This agent's status and that of the others: {@code agents}, each with its {@code address} and a {@code status} or
     * an {@code error}, and {@code clockSkewSeconds}, how far its clock is ahead of this one's.
     */
    public ObjectNode gather(ObjectNode own, List<PeersStatus.Peer> others) {
        ObjectNode all = JSON.createObjectNode();
        ArrayNode agents = all.putArray("agents");
        agents.addObject().put("address", "this host").set("status", own);
        PeerRequest request = new PeerRequest.Status(others.size() > MAX_HOSTS_FOR_FULL_STATUS
                || others.size() * own.path("instances").size() > MAX_INSTANCES_FOR_FULL_STATUS);
        others.stream()
                .gather(Gatherers.mapConcurrent(others.size() + 1, peer -> ask(peer, request)))
                .forEachOrdered(agents::add);
        return all;
    }

    private ObjectNode ask(PeersStatus.Peer peer, PeerRequest request) {
        ObjectNode agent = JSON.createObjectNode().put("address", peer.host());
        PeerReply reply =
                peer.connected() ? channel.apply(peer.name(), request) : new PeerReply.NoAnswer(peer.reason());
        if (reply instanceof PeerReply.Status(PeerReply.Document document, long theirTime)) {
            long skew = Math.clamp(theirTime - Instant.now().getEpochSecond(), -Integer.MAX_VALUE, Integer.MAX_VALUE);
            return read(peer.name(), document)
                    .map(status -> agent.put("clockSkewSeconds", skew).<ObjectNode>set("status", status))
                    .orElseGet(() -> agent.put("node", peer.name()).put("error", "its status can't be read"));
        }
        if (!peer.name().isEmpty()) {
            agent.put("node", peer.name());
        }
        peer.heardSecondsAgo().ifPresent(seconds -> {
            if (seconds <= ALIVE_WITHIN_SECONDS && !peer.connected()) {
                agent.put("alive", true);
            } else {
                agent.put(
                        "answeredAt",
                        Instant.now()
                                .minusSeconds(seconds)
                                .truncatedTo(ChronoUnit.SECONDS)
                                .toString());
            }
        });
        return agent.put("error", reply instanceof PeerReply.NoAnswer(String why) ? why : reply.objection());
    }

    /** The name is that of its certificate. People paste commands into a shell, so none may come from another host. */
    private static Optional<ObjectNode> read(String name, PeerReply.Document document) {
        try {
            if (!(JSON.readTree(document.json()) instanceof ObjectNode raw)
                    || !raw.path("instances").isArray()) {
                return Optional.empty();
            }
            ObjectNode status = Printable.json(raw, Printable::shortLine).put("node", name);
            List<JsonNode> problems = status.path("problems")
                    .valueStream()
                    .limit(ClusterProblems.MAX_PROBLEMS_PER_HOST)
                    .toList();
            status.putArray("problems").addAll(problems);
            String advice = "sudo holdfast doctor   # on " + name;
            for (String field : List.of("remedy", "advice")) {
                status.findParents(field).forEach(parent -> ((ObjectNode) parent).put(field, advice));
            }
            status.findParents("steps")
                    .forEach(parent -> ((ObjectNode) parent).putArray("steps").add(advice));
            return Optional.of(status);
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
    }
}
