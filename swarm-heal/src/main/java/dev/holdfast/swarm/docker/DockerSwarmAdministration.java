package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerApi.filter;
import static dev.holdfast.swarm.docker.EngineJson.orEmpty;
import static dev.holdfast.swarm.docker.EngineJson.text;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.dockerjava.api.command.InspectContainerResponse;
import com.github.dockerjava.api.model.Swarm;
import com.github.dockerjava.api.model.SwarmJoinTokens;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.api.SwarmAdministration.JoinRequest;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Attachment;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import dev.holdfast.swarm.docker.EngineJson.Verbatim;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The engine's administrative calls. A join answers late: the engine tries for 20 s, and goes on in the background. */
public final class DockerSwarmAdministration implements SwarmAdministration {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String SAVED_INTERVAL = "holdfast.snapshot-interval";

    private final DockerApi api;
    private final DockerSwarmGateway engine;

    public DockerSwarmAdministration(EngineClient client, DockerSwarmGateway engine) {
        this.api = new DockerApi(client, TIMEOUT);
        this.engine = engine;
    }

    @Override
    public ApiReply<NodeSetup> setup() {
        return StandaloneContainers.inspect(api, DockerSwarmAdministration::attachments)
                .map(all -> new NodeSetup(
                        engine.nodeAddresses().orElse(NodeAddresses.DEFAULTS),
                        all.stream().flatMap(List::stream).toList()));
    }

    private static List<Attachment> attachments(InspectContainerResponse container) {
        return StandaloneContainers.swarmNetworks(container)
                .filter(_ -> Boolean.TRUE.equals(
                        StandaloneContainers.state(container).getRunning()))
                .map(network -> new Attachment(
                        StandaloneContainers.name(container),
                        network.getKey(),
                        orEmpty(network.getValue().getAliases())))
                .toList();
    }

    @Override
    public ApiReply<String> attach(Attachment attachment) {
        ObjectNode body = EngineJson.JSON.createObjectNode().put("Container", attachment.container());
        attachment.aliases().forEach(body.withArray("/EndpointConfig/Aliases")::add);
        return api.command("POST", "/networks/" + attachment.network() + "/connect", body);
    }

    @Override
    public ApiReply<String> leave() {
        return api.command("POST", "/swarm/leave?force=true", null);
    }

    @Override
    public ApiReply<String> join(JoinRequest request) {
        ObjectNode body = new DockerNodeAddresses(request.addresses()).request(request.advertise(), request.port());
        body.put("JoinToken", request.token().reveal());
        if (request.availability() != null) {
            body.put("Availability", request.availability());
        }
        request.managers().forEach(manager -> body.withArray("/RemoteAddrs").add(manager.toString()));
        return redact(request.token(), api.command("POST", "/swarm/join", body));
    }

    @Override
    public ApiReply<JoinTokens> tokens() {
        return api.get("/swarm", Swarm.class).then(swarm -> {
            SwarmJoinTokens tokens = Objects.requireNonNullElseGet(swarm.getJoinTokens(), SwarmJoinTokens::new);
            String worker = text(tokens.getWorker());
            String manager = text(tokens.getManager());
            return worker.isBlank() || manager.isBlank()
                    ? new ApiReply.Failed<>(
                            ConnectionFault.NOT_UNDERSTOOD, "the answer to GET /swarm has no join tokens")
                    : new ApiReply.Ok<>(new JoinTokens(new Secret(worker), new Secret(manager)));
        });
    }

    @Override
    public ApiReply<SwarmObjects> inventory() {
        ApiReply<List<SwarmObjects.Item>> all = new ApiReply.Ok<>(List.of());
        for (String kind : List.of("service", "secret", "config", "network", "node")) {
            String path = "/" + kind + "s" + (kind.equals("network") ? filter("scope", "swarm") : "");
            // Stops at the first failure.
            all = all.then(before -> api.list(path, Verbatim.class, item -> item(kind, item))
                    .map(list -> Stream.concat(before.stream(), sorted(list)).toList()));
        }
        return all.then(items -> api.get("/swarm", ObjectNode.class).map(swarm -> {
            String settings = DockerSpecs.fingerprint(swarm.deepCopy().retain("Spec", "JoinTokens"));
            var own = new SwarmObjects.Item("swarm", text(swarm, "ID"), "settings or join tokens", settings);
            return new SwarmObjects(
                    Stream.concat(items.stream(), Stream.of(own)).toList());
        }));
    }

    private static Stream<SwarmObjects.Item> sorted(List<Optional<SwarmObjects.Item>> items) {
        return items.stream()
                .flatMap(Optional::stream)
                .sorted(Comparator.comparing(SwarmObjects.Item::name).thenComparing(SwarmObjects.Item::id));
    }

    /** {@return the object without what engines and agents change by themselves; empty if nothing remains} */
    private static Optional<SwarmObjects.Item> item(String kind, Verbatim item) {
        ObjectNode spec = item.spec();
        if (spec == null) {
            // A network has no spec: it can't be changed, only recreated under another id.
            return Optional.of(new SwarmObjects.Item(kind, text(item.id()), text(item.name()), ""))
                    .filter(_ -> !item.ingress());
        }
        if (spec.path("TaskTemplate") instanceof ObjectNode template) {
            template.remove("ForceUpdate");
            DockerServiceGateway.removePin(spec);
        }
        spec.remove("Role");
        removeDrain(spec);
        boolean node = kind.equals("node");
        if (node && spec.path("Labels").isEmpty() && text(spec, "Availability").equals("active")) {
            return Optional.empty();
        }
        String name = item.host() != null ? text(item.host().name()) : text(spec, "Name");
        return Optional.of(new SwarmObjects.Item(kind, text(item.id()), name, DockerSpecs.fingerprint(spec)));
    }

    @Override
    public ApiReply<String> demote(String nodeId) {
        return api.update("/nodes/" + nodeId, "", spec -> spec.put("Role", "worker"));
    }

    @Override
    public ApiReply<String> inherit(String from, String to) {
        return api.get("/nodes/" + from, Verbatim.class)
                .map(node -> Objects.requireNonNullElseGet(node.spec(), EngineJson.JSON::createObjectNode))
                .then(spec -> api.update("/nodes/" + to, "", own -> {
                    own.set("Labels", spec.path("Labels").isObject() ? spec.path("Labels") : own.objectNode());
                    own.put("Availability", text(spec, "Availability"));
                    removeDrain(own);
                }));
    }

    @Override
    public ApiReply<String> setDrained(String nodeId, boolean drained) {
        return api.update("/nodes/" + nodeId, "", spec -> setDrain(spec, drained));
    }

    /**
     * A restarted manager skips its election only if the log after its last snapshot is short, and not empty (swarmkit,
     * {@code campaignWhenAble}). Docker has no call for a snapshot, so this lowers the interval. A label keeps the old one meanwhile.
     */
    @Override
    public ApiReply<String> snapshot() {
        return api.update("/swarm", "", spec -> {
                    spec.withObject("/Labels")
                            .putIfAbsent(
                                    SAVED_INTERVAL,
                                    spec.textNode(
                                            spec.at("/Raft/SnapshotInterval").asText()));
                    spec.withObject("/Raft").put("SnapshotInterval", 1);
                })
                .then(_ -> api.update(
                        "/swarm",
                        "",
                        spec -> spec.withObject("/Raft")
                                .put(
                                        "SnapshotInterval",
                                        spec.path("Labels").path(SAVED_INTERVAL).asLong())))
                .then(_ -> api.update(
                        "/swarm", "", spec -> spec.withObject("/Labels").remove(SAVED_INTERVAL)));
    }

    static void setDrain(ObjectNode spec, boolean drained) {
        removeDrain(spec);
        if (drained && text(spec, "Availability").equals("active")) {
            spec.put("Availability", "drain").withObject("/Labels").put(SwarmNode.DRAINED, "true");
        }
    }

    /** A node that somebody has paused meanwhile stays so. */
    static void removeDrain(ObjectNode spec) {
        if (spec.path("Labels") instanceof ObjectNode labels
                && labels.remove(SwarmNode.DRAINED) != null
                && text(spec, "Availability").equals("drain")) {
            spec.put("Availability", "active");
        }
    }

    @Override
    public ApiReply<String> removeNode(String nodeId) {
        return api.command("DELETE", "/nodes/" + nodeId + "?force=false", null);
    }

    /** An engine's message could quote what it was sent. */
    private static ApiReply<String> redact(Secret secret, ApiReply<String> reply) {
        return switch (reply) {
            case ApiReply.Refused<String>(int status, String message) ->
                new ApiReply.Refused<>(status, secret.redact(message));
            case ApiReply.Failed<String>(ConnectionFault fault, String detail) ->
                new ApiReply.Failed<>(fault, secret.redact(detail));
            case ApiReply.Ok<String> _, ApiReply.NotAsked<String> _ -> reply;
        };
    }

    @Override
    public ApiReply<Set<String>> readSpecs(Consumer<Spec> each) {
        return new DockerSpecs(api).read(each);
    }
}
