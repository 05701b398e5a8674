package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.dockerjava.api.model.Swarm;
import com.github.dockerjava.api.model.SwarmJoinTokens;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.api.SwarmAdministration.JoinRequest;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.NetworkAttachment;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.docker.DockerJson.RawObject;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;

/**
 * Implements {@link SwarmAdministration} with the Docker HTTP API. When Holdfast drains a node, it also sets the
 * label {@link SwarmNode#DRAINED}, so that it never undoes an operator's drain. Stateless and thread-safe.
 */
public final class DockerSwarmAdministration implements SwarmAdministration {

    /**
     * The timeout is long because Docker tries to join for 20 seconds before it responds, and then continues in the
     * background (see {@code Cluster.Join} in Moby).
     */
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private static final String SAVED_INTERVAL_LABEL = "holdfast.snapshot-interval";

    /** To <em>cordon</em> a node is to drain or pause it. These labels mark each kind of cordon as Holdfast's own. */
    private static final Map<Availability, String> CORDON_LABELS =
            Map.of(Availability.DRAIN, SwarmNode.DRAINED, Availability.PAUSE, SwarmNode.PAUSED);

    private final DockerApi api;
    private final DockerSwarmGateway swarmGateway;

    public DockerSwarmAdministration(DockerConnection client, DockerSwarmGateway swarmGateway) {
        this.api = new DockerApi(client, TIMEOUT);
        this.swarmGateway = swarmGateway;
    }

    @Override
    public ApiReply<NodeSetup> readNodeSetup() {
        return new DockerAttachments(api)
                .list(swarmGateway.dataRoot())
                .map(attachments ->
                        new NodeSetup(swarmGateway.readNodeAddresses().orElse(NodeAddresses.DEFAULTS), attachments));
    }

    @Override
    public ApiReply<String> attach(NetworkAttachment attachment) {
        return new DockerAttachments(api).restore(attachment);
    }

    @Override
    public ApiReply<String> leave() {
        return api.command("POST", "/swarm/leave?force=true");
    }

    @Override
    public ApiReply<String> join(JoinRequest request) {
        ObjectNode body =
                new DockerNodeAddresses(request.addresses()).createRequestBody(request.advertise(), request.port());
        body.put("JoinToken", request.token().reveal());
        request.availability().ifPresent(availability -> body.put("Availability", availability.label()));
        request.managers().forEach(manager -> body.withArray("/RemoteAddrs").add(manager.toString()));
        ApiReply<String> reply = api.command("POST", "/swarm/join", body);
        return redact(request.token(), reply);
    }

    @Override
    public ApiReply<JoinTokens> readJoinTokens() {
        return api.get("/swarm", Swarm.class).flatMap(swarm -> {
            SwarmJoinTokens tokens = Objects.requireNonNullElseGet(swarm.getJoinTokens(), SwarmJoinTokens::new);
            String worker = text(tokens.getWorker());
            String manager = text(tokens.getManager());
            if (worker.isBlank() || manager.isBlank()) {
                return new ApiReply.Failed<>(
                        ConnectionFault.NOT_UNDERSTOOD, "the response to GET /swarm has no join tokens");
            }
            return new ApiReply.Ok<>(new JoinTokens(new Secret(worker), new Secret(manager)));
        });
    }

    @Override
    public ApiReply<SwarmInventory> readInventory() {
        return new DockerInventory(api).read();
    }

    @Override
    public ApiReply<String> demote(String nodeId) {
        return api.update("/nodes/" + nodeId, spec -> spec.put("Role", NodeRole.WORKER.label()));
    }

    @Override
    public ApiReply<String> copyNodeSettings(String sourceNodeId, String targetNodeId) {
        return api.get("/nodes/" + sourceNodeId, RawObject.class)
                .map(node -> Objects.requireNonNullElseGet(node.spec(), DockerJson.JSON::createObjectNode))
                .flatMap(source -> api.update("/nodes/" + targetNodeId, target -> {
                    target.set(
                            "Labels", source.path("Labels").isObject() ? source.path("Labels") : target.objectNode());
                    target.put("Availability", text(source, "Availability"));
                    uncordon(target);
                }));
    }

    @Override
    public ApiReply<String> setDrained(String nodeId, boolean drained) {
        return api.update("/nodes/" + nodeId, spec -> {
            uncordon(spec);
            if (drained) {
                cordon(spec, Availability.DRAIN, SwarmNode.DRAINED);
            }
        });
    }

    @Override
    public ApiReply<String> pause(String nodeId) {
        return api.update("/nodes/" + nodeId, spec -> cordon(spec, Availability.PAUSE, SwarmNode.PAUSED));
    }

    /**
     * {@inheritDoc}
     *
     * <p>A restarted manager skips the election timeout only if its log after the last snapshot is short but not
     * empty (see {@code campaignWhenAble} in SwarmKit). Docker has no API for taking a snapshot, so this method
     * briefly sets the snapshot interval to 1. A label stores the original interval in case the agent crashes.
     */
    @Override
    public ApiReply<String> triggerRaftSnapshot() {
        return api.update("/swarm", DockerSwarmAdministration::lowerSnapshotInterval)
                .flatMap(_ -> api.update("/swarm", DockerSwarmAdministration::restoreSnapshotInterval))
                .flatMap(_ -> api.update("/swarm", DockerSwarmAdministration::undoSnapshotTrigger));
    }

    @Override
    public ApiReply<Long> readSettingsVersion() {
        return api.get("/swarm", RawObject.class)
                .flatMap(swarm -> swarm.version() == null
                        ? new ApiReply.Failed<>(
                                ConnectionFault.NOT_UNDERSTOOD, "the response to GET /swarm has no version")
                        : new ApiReply.Ok<>(DockerJson.orZero(swarm.version().getIndex())));
    }

    @Override
    public ApiReply<String> flushRaftLog() {
        return api.flushRaftLog();
    }

    private static void lowerSnapshotInterval(ObjectNode spec) {
        String original = spec.at("/Raft/SnapshotInterval").asText();
        // After an interrupted attempt, the interval may already be 1 and only the label has the real value.
        spec.withObject("/Labels").putIfAbsent(SAVED_INTERVAL_LABEL, spec.textNode(original));
        spec.withObject("/Raft").put("SnapshotInterval", 1);
    }

    private static void restoreSnapshotInterval(ObjectNode spec) {
        long original = spec.path("Labels").path(SAVED_INTERVAL_LABEL).asLong();
        spec.withObject("/Raft").put("SnapshotInterval", original);
    }

    /** Removes the temporary edits of {@link #triggerRaftSnapshot} from the Swarm's spec, if it has them. */
    static void undoSnapshotTrigger(ObjectNode spec) {
        if (spec.path("Labels").has(SAVED_INTERVAL_LABEL)) {
            restoreSnapshotInterval(spec);
            spec.withObject("/Labels").remove(SAVED_INTERVAL_LABEL);
        }
    }

    /** Drains or pauses the node and labels it, unless it is already drained or paused, for example by an operator. */
    private static void cordon(ObjectNode spec, Availability availability, String label) {
        if (hasAvailability(spec, Availability.ACTIVE)) {
            spec.put("Availability", availability.label());
            spec.withObject("/Labels").put(label, "true");
        }
    }

    /** Undoes a drain or pause by Holdfast. If an operator has changed the availability since, that change is kept. */
    static void uncordon(ObjectNode spec) {
        CORDON_LABELS.forEach((availability, label) -> {
            if (spec.path("Labels") instanceof ObjectNode labels
                    && labels.remove(label) != null
                    && hasAvailability(spec, availability)) {
                spec.put("Availability", Availability.ACTIVE.label());
            }
        });
    }

    private static boolean hasAvailability(ObjectNode nodeSpec, Availability availability) {
        return text(nodeSpec, "Availability").equals(availability.label());
    }

    @Override
    public ApiReply<String> removeNode(String nodeId) {
        return api.command("DELETE", "/nodes/" + nodeId + "?force=false");
    }

    /** Masks the secret in a failure, because Docker's error message could quote the request. */
    private static ApiReply<String> redact(Secret secret, ApiReply<String> reply) {
        return switch (reply) {
            case ApiReply.Refused<String>(int status, String message) ->
                new ApiReply.Refused<>(status, secret.redact(message));
            case ApiReply.Failed<String>(ConnectionFault fault, String detail) ->
                new ApiReply.Failed<>(fault, secret.redact(detail));
            case ApiReply.Ok<String> _, ApiReply.NotSent<String> _ -> reply;
        };
    }
}
