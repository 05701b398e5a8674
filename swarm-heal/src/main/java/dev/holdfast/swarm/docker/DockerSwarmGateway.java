package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.nonEmpty;
import static dev.holdfast.swarm.docker.DockerJson.orZero;
import static dev.holdfast.swarm.docker.DockerJson.text;
import static dev.holdfast.swarm.docker.DockerJson.toEnum;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.dockerjava.api.model.SwarmNodeDescription;
import com.github.dockerjava.api.model.SwarmNodeManagerStatus;
import com.github.dockerjava.api.model.SwarmNodeSpec;
import com.github.dockerjava.api.model.SwarmNodeStatus;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DockerReplies;
import dev.holdfast.swarm.core.cluster.DockerReplies.SwarmInfo;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.LogPosition;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SwarmNode;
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

/**
 * Implements {@link SwarmGateway} with the Docker HTTP API and a few files in Docker's data root.
 *
 * <p>{@code GET /info} and {@code POST /swarm/init} use plain JSON instead of docker-java's model. That model
 * drops the cluster's settings from the former, and cannot send {@code DataPathPort} in the latter, so forcing a
 * new cluster would reset the port.
 */
public final class DockerSwarmGateway implements SwarmGateway {

    /** Forcing a new cluster takes about 9 seconds, but much longer if Docker runs into its internal timeouts. */
    private static final Duration FORCE_TIMEOUT = Duration.ofSeconds(90);

    /**
     * Kept short because the check is part of a {@code whatif} forecast, which another agent expects within about two
     * seconds.
     */
    private static final Duration WRITE_CHECK_TIMEOUT = Duration.ofSeconds(1);

    private final DockerApi pollApi;
    private final DockerApi forceApi;
    private final DockerCrashLog crashLog = new DockerCrashLog();
    private final RaftLog raftLog = new RaftLog();
    private final StaleLeaderDetector staleLeaderDetector;
    /** Docker's data root as last reported by a poll. It is kept while Docker is down. */
    private volatile Optional<String> dataRoot = Optional.empty();
    /** The {@code live-restore} setting as last reported by a poll. */
    private volatile boolean liveRestore;
    /**
     * The address options of the last forced recovery. A retry uses them if Docker's state file is no longer readable.
     */
    private volatile NodeAddresses lastForceAddresses = NodeAddresses.DEFAULTS;

    /** Creates a gateway without detection of a stale leader. */
    public DockerSwarmGateway(DockerConnection client) {
        this(client, StaleLeaderDetector.disabled());
    }

    /** Creates a gateway that reports a failed poll if Docker claims to be the leader but has no quorum. */
    public DockerSwarmGateway(DockerConnection client, StaleLeaderDetector staleLeaderDetector) {
        this(client, DockerApi.READ_TIMEOUT, staleLeaderDetector);
    }

    DockerSwarmGateway(DockerConnection client, Duration readTimeout, StaleLeaderDetector staleLeaderDetector) {
        this.staleLeaderDetector = staleLeaderDetector;
        this.pollApi = new DockerApi(client, readTimeout);
        this.forceApi = new DockerApi(client, FORCE_TIMEOUT);
    }

    @Override
    public DockerReplies observe() {
        ApiReply<JsonNode> reply = pollApi.get("/info", JsonNode.class);
        if (reply instanceof ApiReply.Ok<JsonNode>(JsonNode response)) {
            cacheDaemonSettings(response);
        }
        ApiReply<SwarmInfo> info = reply.flatMap(DockerSwarmGateway::parseInfo);
        if (info instanceof ApiReply.Failed<SwarmInfo>(ConnectionFault fault, String detail)) {
            return fault == ConnectionFault.NOT_RUNNING
                    ? crashLog.explainOutage(detail)
                    : new DockerReplies(info, new ApiReply.NotSent<>());
        }
        crashLog.reset();
        if (info instanceof ApiReply.Ok<SwarmInfo>(SwarmInfo swarm) && canListNodes(swarm)) {
            return new DockerReplies(info, listNodesUnlessStale(swarm.nodeId()));
        }
        return new DockerReplies(info, new ApiReply.NotSent<>());
    }

    private void cacheDaemonSettings(JsonNode info) {
        dataRoot = nonEmpty(text(info, "DockerRootDir")).or(this::dataRoot);
        liveRestore = info.path("LiveRestoreEnabled").asBoolean();
    }

    /**
     * Lists the nodes. Fails if this node is a stale leader, which has lost its quorum but still responds from
     * memory.
     */
    private ApiReply<List<SwarmNode>> listNodesUnlessStale(Optional<String> ownNodeId) {
        return listNodes(pollApi).flatMap(nodes -> {
            boolean stale = staleLeaderDetector.updateAndCheck(ownNodeId, nodes);
            if (stale) {
                return new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, StaleLeaderDetector.STALE_LEADER_MESSAGE);
            }
            return new ApiReply.Ok<>(nodes);
        });
    }

    /**
     * Only a manager can list nodes. If {@code /info} has just run into Docker's 20-second deadline, {@code /nodes}
     * would too.
     */
    private static boolean canListNodes(SwarmInfo info) {
        return info.controlAvailable()
                && info.error()
                        .filter(error -> error.toLowerCase(Locale.ROOT).contains("deadline"))
                        .isEmpty();
    }

    @Override
    public Optional<String> dataRoot() {
        return dataRoot;
    }

    @Override
    public boolean hasLiveRestore() {
        return liveRestore;
    }

    @Override
    public Optional<Path> swarmDirectory() {
        return dataRoot.flatMap(DockerSwarmGateway::findSwarmDirectory);
    }

    private static Optional<Path> findSwarmDirectory(String root) {
        return HostFiles.ofThisHost().find(Path.of(root, "swarm"));
    }

    @Override
    public Optional<LogPosition> readLogEnd(String savedDataRoot) {
        return findSwarmDirectory(dataRoot.orElse(savedDataRoot)).flatMap(raftLog::end);
    }

    @Override
    public Optional<Boolean> isKeyEncrypted() {
        return swarmDirectory().flatMap(DockerSwarmGateway::hasEncryptedKey);
    }

    private static Optional<Boolean> hasEncryptedKey(Path swarmDirectory) {
        // The pattern matches the headers of both PKCS #8 and legacy PEM encryption.
        try (Stream<String> lines = Files.lines(swarmDirectory.resolve("certificates/swarm-node.key"))) {
            return Optional.of(lines.anyMatch(line -> line.matches("(-----BEGIN |Proc-Type: 4,)ENCRYPTED.*")));
        } catch (IOException | UncheckedIOException e) {
            return Optional.empty();
        }
    }

    @Override
    public ApiReply<String> forceNewCluster(ForceRequest request) {
        lastForceAddresses = readNodeAddresses().orElse(lastForceAddresses);
        return forceApi.post("/swarm/init", forceBody(request))
                .map(node -> "Docker returned 200, node " + node.asText());
    }

    @Override
    public Optional<String> findSwarmWriteRejection() {
        return new DockerWriteCheck(forceApi.client(), WRITE_CHECK_TIMEOUT)
                .findRejection(DockerWriteCheck.Section.SWARM);
    }

    Optional<NodeAddresses> readNodeAddresses() {
        return dataRoot.flatMap(DockerNodeAddresses::read);
    }

    /**
     * Creates the request body, which repeats the current settings because Docker resets omitted ones. A reset
     * {@code ForceRotate} counter would rotate the CA (see {@code validateCAConfig} in SwarmKit), which changes the
     * join tokens and locks out absent managers.
     */
    private ObjectNode forceBody(ForceRequest request) {
        ObjectNode body = new DockerNodeAddresses(lastForceAddresses)
                .createRequestBody(request.advertiseAddress(), request.port())
                .put("ForceNewCluster", true);
        Optional<ClusterFacts> cluster = request.cluster();
        if (cluster.isPresent() && cluster.get().dataPathPort() > 0) {
            body.put("DataPathPort", cluster.get().dataPathPort());
        }
        ObjectNode spec = body.putObject("Spec");
        if (cluster.isPresent()) {
            spec.putObject("CAConfig").put("ForceRotate", cluster.get().forceRotate());
        }
        return body;
    }

    static ApiReply<SwarmInfo> parseInfo(JsonNode root) {
        JsonNode swarm = root.path("Swarm");
        if (!swarm.isObject()) {
            return new ApiReply.Failed<>(
                    ConnectionFault.NOT_UNDERSTOOD, "the response to GET /info has no Swarm section");
        }
        List<Manager> remote = swarm.path("RemoteManagers")
                .valueStream()
                .map(peer -> new Manager(
                        text(peer, "NodeID"),
                        /* hostname= */ Optional.empty(),
                        Endpoint.parse(text(peer, "Addr"), Endpoint.SWARM_PORT),
                        /* reachability= */ Optional.empty(),
                        /* leader= */ false))
                .toList();
        return new ApiReply.Ok<>(new SwarmInfo(
                text(swarm, "LocalNodeState"),
                swarm.path("ControlAvailable").asBoolean(false),
                nonEmpty(text(swarm, "NodeID")),
                nonEmpty(text(swarm, "NodeAddr")),
                nonEmpty(text(swarm, "Error")),
                remote,
                parseCluster(swarm.path("Cluster"))));
    }

    private static Optional<ClusterFacts> parseCluster(JsonNode cluster) {
        boolean autolock = cluster.at("/Spec/EncryptionConfig/AutoLockManagers").asBoolean(false);
        int port = cluster.path("DataPathPort").asInt(0);
        Optional<String> trustRoot = nonEmpty(text(cluster.path("TLSInfo"), "TrustRoot"));
        long forceRotate = cluster.at("/Spec/CAConfig/ForceRotate").asLong();
        return nonEmpty(text(cluster, "ID")).map(id -> new ClusterFacts(id, autolock, port, trustRoot, forceRotate));
    }

    static ApiReply<List<SwarmNode>> listNodes(DockerApi api) {
        return api.list("/nodes", com.github.dockerjava.api.model.SwarmNode.class, DockerSwarmGateway::toNode)
                .map(nodes -> nodes.stream()
                        .map(node -> correctReachability(node, nodes))
                        .toList());
    }

    /**
     * Marks a dead manager as unreachable if another manager has taken over its address. The leader wrongly reports
     * such a manager as reachable, because SwarmKit's {@code GetMemberlist} only checks whether the connection to the
     * manager's address is active.
     */
    private static SwarmNode correctReachability(SwarmNode node, List<SwarmNode> nodes) {
        Optional<Endpoint> endpoint = node.raftEndpoint();
        if (endpoint.isEmpty() || node.state() != NodeState.DOWN) {
            return node;
        }
        boolean replaced = nodes.stream()
                .anyMatch(other -> other.isReady() && other.raftEndpoint().equals(endpoint));
        if (!replaced) {
            return node;
        }
        return node.withManager(new Manager(
                node.id(), node.hostname(), endpoint, Optional.of(Reachability.UNREACHABLE), /* leader= */ false));
    }

    static SwarmNode toNode(com.github.dockerjava.api.model.SwarmNode node) {
        Optional<SwarmNodeSpec> spec = Optional.ofNullable(node.getSpec());
        Optional<SwarmNodeStatus> status = Optional.ofNullable(node.getStatus());
        String id = text(node.getId());
        Optional<String> hostname =
                nonEmpty(text(Optional.ofNullable(node.getDescription()).map(SwarmNodeDescription::getHostname)));
        Optional<String> address = nonEmpty(text(status.map(SwarmNodeStatus::getAddress)));
        Optional<Manager> manager =
                Optional.ofNullable(node.getManagerStatus()).map(raft -> toManager(raft, id, hostname, address));
        Set<String> labels = new HashSet<>(
                spec.map(SwarmNodeSpec::getLabels).orElse(Map.of()).keySet());
        // Hide Holdfast's own drain or pause, so that it neither causes a VIP failover nor looks like the operator's
        // choice. The labels remain in the node's traits, which is where SwarmNode.isCordoned looks for them.
        Availability availability = toEnum(spec.map(SwarmNodeSpec::getAvailability), Availability.UNKNOWN);
        boolean drainedByHoldfast = labels.remove(SwarmNode.DRAINED) && availability == Availability.DRAIN;
        boolean pausedByHoldfast = labels.remove(SwarmNode.PAUSED) && availability == Availability.PAUSE;
        // If an operator reactivates a node that is Down, Holdfast's label remains although the node is no longer
        // paused or drained. Ignore the label in that case, so that the node is paused again.
        NodeState state = toEnum(status.map(SwarmNodeStatus::getState), NodeState.UNKNOWN);
        boolean activeWhileDown = availability == Availability.ACTIVE && state == NodeState.DOWN;
        return new SwarmNode(
                id,
                hostname,
                toEnum(spec.map(SwarmNodeSpec::getRole), NodeRole.UNKNOWN),
                drainedByHoldfast || pausedByHoldfast ? Availability.ACTIVE : availability,
                state,
                address,
                node.getVersion() == null ? 0 : orZero(node.getVersion().getIndex()),
                Set.copyOf(labels),
                manager,
                DockerPlacements.toTraits(
                        node, activeWhileDown ? Set.of(SwarmNode.DRAINED, SwarmNode.PAUSED) : Set.of()));
    }

    private static Manager toManager(
            SwarmNodeManagerStatus raft, String id, Optional<String> hostname, Optional<String> nodeAddress) {
        Optional<Endpoint> endpoint = Endpoint.parse(text(raft.getAddr()), Endpoint.SWARM_PORT)
                .or(() -> nodeAddress.flatMap(address -> Endpoint.parse(address, Endpoint.SWARM_PORT)));
        Reachability reachability = toEnum(Optional.ofNullable(raft.getReachability()), Reachability.UNKNOWN);
        return new Manager(id, hostname, endpoint, Optional.of(reachability), raft.isLeader());
    }
}
