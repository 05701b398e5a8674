package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.EngineJson.name;
import static dev.holdfast.swarm.docker.EngineJson.orZero;
import static dev.holdfast.swarm.docker.EngineJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.dockerjava.api.model.SwarmNodeDescription;
import com.github.dockerjava.api.model.SwarmNodeManagerStatus;
import com.github.dockerjava.api.model.SwarmNodeSpec;
import com.github.dockerjava.api.model.SwarmNodeStatus;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.EngineReplies.EngineInfo;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Calls the engine's HTTP API over docker-java's transport.
 *
 * <p>docker-java's {@code SwarmInfo} loses the cluster, and its init cannot carry {@code DataPathPort}, which a force would then reset to its
 * default. So these two are plain JSON.
 */
public final class DockerSwarmGateway implements SwarmGateway {

    /** A force was measured at 9 s. It takes longer if the engine runs into its own time-outs. */
    private static final Duration FORCE_TIMEOUT = Duration.ofSeconds(90);

    private final DockerApi pollApi;
    private final DockerApi forceApi;
    private final EngineCrashLog log = new EngineCrashLog();
    private final RaftLog raftLog = new RaftLog();
    private final StaleLeaderDetector heartbeats;
    private volatile String dataFolder = "";
    private volatile boolean liveRestore;
    private volatile NodeAddresses forcedWith = NodeAddresses.DEFAULTS;

    /** A gateway that believes the engine. */
    public DockerSwarmGateway(EngineClient client) {
        this(client, StaleLeaderDetector.unchecked());
    }

    /** The same, but it does not believe an engine that claims to lead without a quorum. */
    public DockerSwarmGateway(EngineClient client, StaleLeaderDetector heartbeats) {
        this(client, DockerApi.READ_TIMEOUT, heartbeats);
    }

    DockerSwarmGateway(EngineClient client, Duration readTimeout, StaleLeaderDetector heartbeats) {
        this.heartbeats = heartbeats;
        this.pollApi = new DockerApi(client, readTimeout);
        this.forceApi = new DockerApi(client, FORCE_TIMEOUT);
    }

    @Override
    public EngineReplies observe() {
        ApiReply<EngineInfo> info = pollApi.get("/info", JsonNode.class).then(answer -> {
            String folder = text(answer, "DockerRootDir");
            dataFolder = folder.isEmpty() ? dataFolder : folder;
            liveRestore = answer.path("LiveRestoreEnabled").asBoolean();
            return info(answer);
        });
        if (info instanceof ApiReply.Failed<EngineInfo>(ConnectionFault fault, String detail)) {
            String crashCause = fault == ConnectionFault.NOT_RUNNING ? log.crashCause() : "";
            return new EngineReplies(
                    crashCause.isEmpty()
                            ? info
                            : new ApiReply.Failed<>(fault, detail + "; its log ends with: " + crashCause),
                    new ApiReply.NotAsked<>());
        }
        log.forget();
        if (!(info instanceof ApiReply.Ok<EngineInfo>(EngineInfo engine)) || !isWorthAsking(engine)) {
            return new EngineReplies(info, new ApiReply.NotAsked<>());
        }
        return new EngineReplies(
                info,
                nodes(pollApi, "")
                        .then(nodes -> heartbeats.isStuck(engine.nodeId(), nodes)
                                ? new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, StaleLeaderDetector.STUCK)
                                : new ApiReply.Ok<>(nodes)));
    }

    /** Only a manager answers GET /nodes. If /info has just timed out after 20 s, /nodes would time out too. */
    private static boolean isWorthAsking(EngineInfo info) {
        return info.controlAvailable() && !info.error().toLowerCase(Locale.ROOT).contains("deadline");
    }

    @Override
    public String dataFolder() {
        return dataFolder;
    }

    @Override
    public boolean hasLiveRestore() {
        return liveRestore;
    }

    @Override
    public long freeBytes() {
        // In a container the folder is usually missing, and both numbers are 0.
        File folder = new File(dataFolder);
        return !dataFolder.isEmpty() && folder.getTotalSpace() > 0 ? folder.getFreeSpace() : Long.MAX_VALUE;
    }

    @Override
    public long lastIndex() {
        return raftLog.lastIndex(Path.of(dataFolder));
    }

    @Override
    public boolean isKeyEncrypted() {
        // PEM marks both of its formats with this word.
        try (Stream<String> lines = Files.lines(Path.of(dataFolder, "swarm/certificates/swarm-node.key"))) {
            return lines.anyMatch(line -> line.matches("(-----BEGIN |Proc-Type: 4,)ENCRYPTED.*"));
        } catch (IOException | UncheckedIOException e) {
            return false;
        }
    }

    @Override
    public ApiReply<String> forceNewCluster(ForceRequest request) {
        return forceApi.post("/swarm/init", forceBody(request))
                .map(node -> "the engine answered 200, node " + node.asText());
    }

    Optional<NodeAddresses> nodeAddresses() {
        return DockerNodeAddresses.read(dataFolder);
    }

    private ObjectNode forceBody(ForceRequest request) {
        forcedWith = nodeAddresses().orElse(forcedWith);
        ObjectNode body = new DockerNodeAddresses(forcedWith)
                .request(request.advertiseAddress(), request.port())
                .put("ForceNewCluster", true);
        ClusterFacts cluster = request.cluster();
        if (cluster != null && cluster.dataPathPort() > 0) {
            body.put("DataPathPort", cluster.dataPathPort());
        }
        ObjectNode spec = body.putObject("Spec");
        if (cluster != null) {
            spec.putObject("CAConfig").put("ForceRotate", cluster.forceRotate());
        }
        return body;
    }

    static ApiReply<EngineInfo> info(JsonNode root) {
        JsonNode swarm = root.path("Swarm");
        if (!swarm.isObject()) {
            return new ApiReply.Failed<>(
                    ConnectionFault.NOT_UNDERSTOOD, "the answer to GET /info has no Swarm section");
        }
        List<Manager> remote = swarm.path("RemoteManagers")
                .valueStream()
                .map(m -> new Manager(
                        text(m, "NodeID"), "", Endpoint.parse(text(m, "Addr"), Endpoint.SWARM_PORT), "", false))
                .toList();
        return new ApiReply.Ok<>(new EngineInfo(
                text(swarm, "LocalNodeState"),
                swarm.path("ControlAvailable").asBoolean(false),
                text(swarm, "NodeID"),
                text(swarm, "NodeAddr"),
                text(swarm, "Error"),
                remote,
                cluster(swarm.path("Cluster"))));
    }

    private static @Nullable ClusterFacts cluster(JsonNode cluster) {
        String id = text(cluster, "ID");
        boolean autolock = cluster.at("/Spec/EncryptionConfig/AutoLockManagers").asBoolean(false);
        int port = cluster.path("DataPathPort").asInt(0);
        String trustRoot = text(cluster.path("TLSInfo"), "TrustRoot");
        long forceRotate = cluster.at("/Spec/CAConfig/ForceRotate").asLong();
        return id.isEmpty()
                ? null
                : new ClusterFacts(id, autolock, port, trustRoot.isEmpty() ? null : trustRoot, forceRotate);
    }

    static ApiReply<List<SwarmNode>> nodes(DockerApi api, String filter) {
        return api.list("/nodes" + filter, com.github.dockerjava.api.model.SwarmNode.class, DockerSwarmGateway::node)
                .map(nodes -> nodes.stream()
                        .map(node -> withTrueReachability(node, nodes))
                        .toList());
    }

    /** The leader reports a dead manager as reachable if another manager now has its address. This corrects that. */
    private static SwarmNode withTrueReachability(SwarmNode old, List<SwarmNode> all) {
        Manager raft = old.manager();
        if (raft == null || raft.endpoint() == null || !old.state().equals("down")) {
            return old;
        }
        boolean replaced = all.stream()
                .filter(SwarmNode::isReady)
                .map(SwarmNode::manager)
                .anyMatch(other -> other != null && raft.endpoint().equals(other.endpoint()));
        return replaced
                ? old.withManager(new Manager(raft.id(), raft.hostname(), raft.endpoint(), "unreachable", false))
                : old;
    }

    static SwarmNode node(com.github.dockerjava.api.model.SwarmNode node) {
        Optional<SwarmNodeSpec> spec = Optional.ofNullable(node.getSpec());
        Optional<SwarmNodeStatus> status = Optional.ofNullable(node.getStatus());
        String id = text(node.getId());
        String hostname = text(Optional.ofNullable(node.getDescription()).map(SwarmNodeDescription::getHostname));
        String address = text(status.map(SwarmNodeStatus::getAddress));
        Manager manager = null;
        SwarmNodeManagerStatus raft = node.getManagerStatus();
        if (raft != null) {
            Endpoint advertised = Endpoint.parse(text(raft.getAddr()), Endpoint.SWARM_PORT);
            Endpoint endpoint = advertised != null ? advertised : Endpoint.parse(address, Endpoint.SWARM_PORT);
            manager = new Manager(
                    id, hostname, endpoint, name(Optional.ofNullable(raft.getReachability())), raft.isLeader());
        }
        Set<String> labels = new HashSet<>(
                spec.map(SwarmNodeSpec::getLabels).orElse(Map.of()).keySet());
        // Holdfast's own drain is hidden, so that it neither moves the address nor is taken for the owner's choice.
        boolean ownDrain = labels.remove(SwarmNode.DRAINED);
        String availability = name(spec.map(SwarmNodeSpec::getAvailability));
        return new SwarmNode(
                id,
                hostname,
                name(spec.map(SwarmNodeSpec::getRole)),
                ownDrain && availability.equals("drain") ? "active" : availability,
                name(status.map(SwarmNodeStatus::getState)),
                address,
                node.getVersion() == null ? 0 : orZero(node.getVersion().getIndex()),
                Set.copyOf(labels),
                manager,
                DockerPlacements.traits(node));
    }
}
