package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerApi.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.api.EngineReplies;
import dev.holdfast.swarm.api.EngineReplies.EngineInfo;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.cluster.ClusterFacts;
import dev.holdfast.swarm.cluster.ConnectionFault;
import dev.holdfast.swarm.cluster.Endpoint;
import dev.holdfast.swarm.cluster.Manager;
import dev.holdfast.swarm.cluster.SwarmNode;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Speaks the engine's HTTP API over docker-java's transport.
 *
 * <p>It reads and writes the JSON itself and does not use docker-java's commands: their {@code SwarmInfo} loses the cluster,
 * and their init cannot carry {@code DataPathPort}, which a force would then reset to its default.
 */
public final class DockerSwarmGateway implements SwarmGateway {

    /** A force was seen to take 9 s; with the engine's own time-outs behind it, it can be more. */
    private static final Duration FORCE_TIMEOUT = Duration.ofSeconds(90);

    /** Time for the stopped node to release its networks. */
    private static final Duration LET_GO = Duration.ofSeconds(4);

    private final DockerApi poll;
    private final DockerApi force;
    private final EngineLog log = new EngineLog();
    private final RaftLog raftLog = new RaftLog();
    private final RaftHeartbeats heartbeats;
    private final boolean here;
    private volatile String dataFolder = "";
    private volatile NodeAddresses forcedWith = NodeAddresses.DEFAULTS;

    /**
     * A gateway that connects at the first poll; {@code DOCKER_TLS_VERIFY} and {@code DOCKER_CERT_PATH} are honoured.
     */
    public DockerSwarmGateway(URI dockerHost) {
        this(dockerHost, RaftHeartbeats.unchecked());
    }

    /** The same, but it does not believe an engine that claims to lead without a quorum. */
    public DockerSwarmGateway(URI dockerHost, RaftHeartbeats heartbeats) {
        this(dockerHost, DockerApi.READ_TIMEOUT, heartbeats);
    }

    DockerSwarmGateway(URI dockerHost, Duration readTimeout, RaftHeartbeats heartbeats) {
        this.heartbeats = heartbeats;
        this.poll = new DockerApi(dockerHost, readTimeout);
        this.force = new DockerApi(dockerHost, FORCE_TIMEOUT);
        this.here = "unix".equals(dockerHost.getScheme());
    }

    @Override
    public EngineReplies observe() {
        ApiReply<EngineInfo> info = poll.get("/info", answer -> {
            String folder = text(answer, "DockerRootDir");
            dataFolder = folder.isEmpty() ? dataFolder : folder;
            return info(answer);
        });
        if (here && info instanceof ApiReply.Failed<EngineInfo>(ConnectionFault fault, String detail)) {
            String words = fault == ConnectionFault.NOT_RUNNING ? log.lastWords() : "";
            return new EngineReplies(
                    words.isEmpty() ? info : new ApiReply.Failed<>(fault, detail + "; its log ends with: " + words),
                    new ApiReply.NotAsked<>());
        }
        log.forget();
        if (!(info instanceof ApiReply.Ok<EngineInfo>(EngineInfo engine)) || !isWorthAsking(engine)) {
            return new EngineReplies(info, new ApiReply.NotAsked<>());
        }
        return new EngineReplies(
                info,
                poll.get("/nodes", DockerSwarmGateway::nodes)
                        .then(nodes -> heartbeats.isStuck(engine.nodeId(), nodes)
                                ? new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, RaftHeartbeats.STUCK)
                                : new ApiReply.Ok<>(nodes)));
    }

    /** Only a manager answers GET /nodes; and one that has just waited 20 s for the control plane would wait once more. */
    private static boolean isWorthAsking(EngineInfo info) {
        return info.controlAvailable() && !info.error().toLowerCase(Locale.ROOT).contains("deadline");
    }

    @Override
    public String dataFolder() {
        return dataFolder;
    }

    @Override
    public long freeBytes() {
        // In a container the folder is usually missing, and both numbers are 0.
        File folder = new File(dataFolder);
        return here && !dataFolder.isEmpty() && folder.getTotalSpace() > 0 ? folder.getFreeSpace() : Long.MAX_VALUE;
    }

    @Override
    public long lastIndex() {
        return here ? raftLog.lastIndex(Path.of(dataFolder)) : 0;
    }

    @Override
    public ApiReply<String> forceNewCluster(ForceRequest request) {
        return init(forceBody(request));
    }

    @Override
    public ApiReply<String> reviveNetwork(ForceRequest request) {
        ObjectNode body = forceBody(request);
        // A node that can't listen ends before it has touched anything: its state stays on the disk.
        // Only the port differs, because the engine saves this address, and a later call repeats it.
        InetAddress host = forcedWith.listenAddress(request.advertiseAddress());
        try (ServerSocket taken = new ServerSocket(0, 1, host)) {
            Endpoint listen = new Endpoint(host.getHostAddress(), taken.getLocalPort());
            ApiReply<String> ended = init(body.deepCopy().put("ListenAddr", listen.toString()));
            if (!(ended instanceof ApiReply.Refused<String>(int _, String message))
                    || !message.contains("address already in use")) {
                return ended;
            }
        } catch (IOException e) {
            return new ApiReply.Failed<>(ConnectionFault.NOT_RUNNING, "no free port: " + e.getMessage());
        }
        // Make the second call even during shutdown: the engine must not be left without its node.
        boolean interrupted = false;
        try {
            Thread.sleep(LET_GO);
        } catch (InterruptedException e) {
            interrupted = true;
        }
        ApiReply<String> reply = init(body);
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        return reply;
    }

    Optional<NodeAddresses> nodeAddresses() {
        return here ? NodeAddresses.read(dataFolder) : Optional.empty();
    }

    private ObjectNode forceBody(ForceRequest request) {
        forcedWith = nodeAddresses().orElse(forcedWith);
        ObjectNode body =
                forcedWith.request(request.advertiseAddress(), request.port()).put("ForceNewCluster", true);
        if (request.dataPathPort() > 0) {
            body.put("DataPathPort", request.dataPathPort());
        }
        body.putObject("Spec");
        return body;
    }

    private ApiReply<String> init(ObjectNode body) {
        return force.post("/swarm/init", body, node -> "the engine answered 200, node " + node.asText());
    }

    @Override
    public void close() {
        poll.close();
        force.close();
    }

    static EngineInfo info(JsonNode root) {
        JsonNode swarm = root.path("Swarm");
        if (!swarm.isObject()) {
            throw new IllegalArgumentException("the answer to GET /info has no Swarm section");
        }
        List<Manager> remote = swarm.path("RemoteManagers")
                .valueStream()
                .map(m -> new Manager(
                        text(m, "NodeID"), "", Endpoint.parse(text(m, "Addr"), Endpoint.SWARM_PORT), "", false))
                .toList();
        return new EngineInfo(
                text(swarm, "LocalNodeState"),
                swarm.path("ControlAvailable").asBoolean(false),
                text(swarm, "NodeID"),
                text(swarm, "NodeAddr"),
                text(swarm, "Error"),
                remote,
                cluster(swarm.path("Cluster")));
    }

    private static @Nullable ClusterFacts cluster(JsonNode cluster) {
        String id = text(cluster, "ID");
        boolean autolock = cluster.at("/Spec/EncryptionConfig/AutoLockManagers").asBoolean(false);
        int port = cluster.path("DataPathPort").asInt(0);
        String trustRoot = text(cluster.path("TLSInfo"), "TrustRoot");
        return id.isEmpty() ? null : new ClusterFacts(id, autolock, port, trustRoot.isEmpty() ? null : trustRoot);
    }

    static List<SwarmNode> nodes(JsonNode answer) {
        List<SwarmNode> nodes = DockerApi.items(answer, DockerSwarmGateway::node);
        return nodes.stream().map(node -> withTrueReachability(node, nodes)).toList();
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

    private static SwarmNode node(JsonNode node) {
        String id = text(node, "ID");
        String hostname = text(node.path("Description"), "Hostname");
        String address = text(node.path("Status"), "Addr");
        Manager manager = null;
        if (node.path("ManagerStatus") instanceof ObjectNode raft) {
            Endpoint advertised = Endpoint.parse(text(raft, "Addr"), Endpoint.SWARM_PORT);
            Endpoint endpoint = advertised != null ? advertised : Endpoint.parse(address, Endpoint.SWARM_PORT);
            boolean leader = raft.path("Leader").asBoolean(false);
            manager = new Manager(id, hostname, endpoint, text(raft, "Reachability"), leader);
        }
        JsonNode spec = node.path("Spec");
        String state = text(node.path("Status"), "State");
        long version = node.at("/Version/Index").asLong(0);
        Set<String> labels =
                spec.path("Labels").propertyStream().map(Map.Entry::getKey).collect(Collectors.toUnmodifiableSet());
        return new SwarmNode(
                id, hostname, text(spec, "Role"), text(spec, "Availability"), state, address, version, labels, manager);
    }
}
