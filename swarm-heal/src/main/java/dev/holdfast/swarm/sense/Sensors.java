package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmContents;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.services.PortCheck;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.services.TaskMap;
import dev.holdfast.swarm.core.world.traffic.Measurements;
import dev.holdfast.swarm.journal.Journal;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Runs each {@link Query} by doing the I/O for it against Docker, the kernel, the network or the state directory. Calls
 * block. Requests to Docker and to other hosts time out, but disk access can hang indefinitely. Thread-safe.
 */
public final class Sensors {

    /** Longer than another agent's own probe takes. */
    static final Duration PEER_TIMEOUT = Duration.ofSeconds(2);

    private final HealEnvironment environment;
    private final Journal journal;
    private final PublishedPortSensor ports;

    public Sensors(HealEnvironment environment, Journal journal) {
        this.environment = environment;
        this.journal = journal;
        this.ports = new PublishedPortSensor(
                environment.managerProbe(), environment.host(), environment.threads(), environment.random());
    }

    /** Runs the query, and returns its result with the start and end times. */
    @SuppressWarnings("unchecked")
    public <T> Observation.QueryCompleted<T> run(Query<T> query, World world) {
        Timestamp requestedAt = environment.clock().timestamp();
        return new Observation.QueryCompleted<>(
                query,
                (T) dispatch(query, world),
                requestedAt,
                environment.clock().timestamp());
    }

    /**
     * Returns a {@code T} for each {@code Query<T>}, which the compiler cannot check. The {@code world} supplies
     * inputs that are too large to be part of the query.
     */
    private Object dispatch(Query<?> query, World world) {
        return switch (query) {
            case Query.PollDocker _ -> poll();
            case Query.CheckStorage _ -> journal.checkStorage();
            case Query.GetPeerReport(String agent) -> environment.peers().report(agent, PEER_TIMEOUT);
            case Query.AskPeer(String agent, PeerRequest request) ->
                environment.peers().ask(agent, request, PEER_TIMEOUT);
            case Query.ListLocalAddresses _ -> environment.addresses().current();
            case Query.ListTaskContainers _ -> environment.services().listTaskContainers();
            case Query.ListServices _ -> workload(environment.services());

            // Evidence for or against forcing a new cluster.
            case Query.GetLocalFacts _ -> new ForceSensors(environment, world).localFacts();
            case Query.ProbeManager(Endpoint manager) -> new ForceSensors(environment, world).probeManager(manager);
            case Query.ProbeWitness(Witness witness) -> new ForceSensors(environment, world).probeWitness(witness);
            case Query.CheckFence check -> new ForceSensors(environment, world).checkFence(check);
            case Query.VerifyManagerCertificate(Endpoint manager) ->
                new ForceSensors(environment, world).hasManagerCertificate(manager);
            case Query.FindUnreachableRouters _ -> new ForceSensors(environment, world).findUnreachableRouters();

            // Repairs after a forced recovery.
            case Query.CheckGossipPort _ ->
                world.docker().snapshot().map(this::listensOnGossipPort).orElse(true);
            case Query.InspectOverlay _ -> requireLeader(world).flatMap(this::inspectOverlay);
            case Query.ListDuplicateAddresses _ -> environment.services().listDuplicateAddresses();
            case Query.CheckStandaloneContainers _ -> environment.services().checkStandaloneContainers();
            case Query.ListStandaloneContainers _ -> environment.services().listStandaloneContainers();
            case Query.InspectDaemon _ -> environment.services().inspectDaemon();
            case Query.ListGossipPeers _ -> environment.services().listGossipPeers();
            case Query.ProbeGossipPort(String address) -> probeGossipPort(address);
            case Query.ProbeTcpPort(Endpoint endpoint) ->
                environment.managerProbe().isPortOpen(endpoint);
            case Query.FindStalledConnections _ -> findStalledManagers(world);
            case Query.ListDownLinks _ -> environment.host().listDownLinks();
            case Query.CheckLinkDown(int index) ->
                environment.host().listDownLinks().containsKey(index);

            // The quarantine of the old managers.
            case Query.ProbeSwarmPort(Endpoint manager) ->
                environment.managerProbe().probeSwarmPort(manager);
            case Query.GetManagerReport(String agent) -> new SignedReports(environment).fetch(agent);
            case Query.ReadLogEnd _ ->
                environment.swarm().readLogEnd(world.persistentState().dataFolder());
            case Query.ReadContents _ ->
                environment.administration().readInventory().map(SwarmContents::of);
            case Query.CheckBlocking _ -> environment.host().findBlockingObstacle();

            // Manager membership and rejoining.
            case Query.ListSwarmObjects _ -> environment.administration().readInventory();
            case Query.GetNodeSetup _ -> environment.administration().readNodeSetup();
            case Query.FindReplacementAddress(Optional<String> oldAddress) ->
                oldAddress.flatMap(address -> findReplacementAddress(address, world));
            case Query.SyncJoinTokens(boolean keep) ->
                keep ? SavedJoinTokens.update(environment) : SavedJoinTokens.delete(environment);
            case Query.RequestReadmission request -> JoinAccess.findBlocker(environment, request);

            // Stateful services.
            case Query.FindReachableNodes _ ->
                findReachableNodes(world.persistentState().taskMap());

            case Query.ListUpToDateTasks(String nodeId) ->
                environment.services().listUpToDateTasks(nodeId);
            case Query.FindSharedVolumes _ -> findSharedVolumes(world);
            case Query.ListStandaloneData _ -> environment.services().listStandaloneData();
            case Query.FlushRaftLog _ -> RaftFlusher.flushIfDue(environment.administration(), world);
            // Service VIPs.
            case Query.ListClaimants _ -> environment.services().listClaimants(world.standaloneProxies());

            // Published ports and overlay networks.
            case Query.ProbePublishedPorts probe -> ports.probeForVipRanking(probe);
            case Query.ProbeServicePorts _ -> probeServicePorts(world);
            case Query.ProbeOverlay _ -> probeOverlay(world);
            case Query.ListOverlayNetworks _ -> environment.services().listOverlayNetworks();
            case Query.ListLocalSubnets _ -> environment.addresses().subnets();
        };
    }

    /**
     * Finds the old containers that use the data of their service's next task. Earlier overlaps are carried over until
     * they expire, because Swarm may have removed the containers that showed them.
     */
    private Map<SharedVolume, Instant> findSharedVolumes(World world) {
        Instant now = world.now().wall();
        if (!(environment.services().findSharedVolumes(now)
                instanceof ApiReply.Ok<Map<SharedVolume, Instant>>(var found))) {
            // Without an answer, it is unknown whether the containers have stopped.
            return world.sharedVolumes();
        }
        Map<SharedVolume, Instant> reports = new HashMap<>(found);
        world.sharedVolumes()
                .forEach((shared, time) -> shared.asEnded()
                        .ifPresent(ended -> reports.merge(ended, time, BinaryOperator.maxBy(Instant::compareTo))));
        reports.values().removeIf(now.minus(Query.FindSharedVolumes.RETENTION)::isAfter);
        return reports;
    }

    /** The address may come from another agent's report, so anything but an IP address is rejected. */
    private boolean probeGossipPort(String address) {
        return AdvertiseAddress.parseLiteral(address).isPresent()
                && environment.managerProbe().isServed(new Endpoint(address, Endpoint.GOSSIP_PORT));
    }

    private Set<Endpoint> findStalledManagers(World world) {
        return Manager.endpoints(world.managers())
                .filter(environment.host()::hasStalledConnection)
                .collect(Collectors.toSet());
    }

    private Optional<InetAddress> findReplacementAddress(String oldAddress, World world) {
        return AdvertiseAddress.parseLiteral(oldAddress)
                .flatMap(lost -> environment
                        .addresses()
                        .replacementFor(lost, world.config().vips()))
                .map(source -> source.address());
    }

    private DockerState.PollResult poll() {
        SwarmGateway docker = environment.swarm();
        return new DockerState.PollResult(
                SwarmClassifier.classify(docker.observe(), environment.clock().nanos()),
                docker.dataRoot(),
                docker.hasLiveRestore());
    }

    /** Returns true for a node without an address, which is not expected to listen. */
    private boolean listensOnGossipPort(SwarmSnapshot snapshot) {
        return snapshot.nodeAddress()
                .map(address -> new Endpoint(address, Endpoint.GOSSIP_PORT))
                .map(environment.managerProbe()::isListeningLocally)
                .orElse(true);
    }

    private static ApiReply<SwarmSnapshot> requireLeader(World world) {
        return world.docker()
                .snapshotWithLeader()
                .<ApiReply<SwarmSnapshot>>map(ApiReply.Ok::new)
                .orElseGet(ApiReply.NotSent::new);
    }

    private ApiReply<Overlay> inspectOverlay(SwarmSnapshot snapshot) {
        ServiceGateway docker = environment.services();
        return docker.listLoadBalancers(snapshot.nodeAddress())
                .flatMap(balancers -> docker.listGossipPeers().map(peers -> new Overlay(peers, Set.copyOf(balancers))));
    }

    private Map<Endpoint, PortOutcome> probeServicePorts(World world) {
        return world.docker()
                .snapshotWithLeader()
                .flatMap(snapshot -> world.workload()
                        .map(workload -> ports.probeServices(PortCheck.listAll(world, snapshot, workload), snapshot)))
                .orElse(Map.of());
    }

    /** Exchanges test packets with the other agents, and returns the outcome by agent name. */
    private Map<String, OverlayOutcome> probeOverlay(World world) {
        Map<String, OverlayOutcome> outcomes = new HashMap<>();
        environment
                .threads()
                .map(
                        List.copyOf(Measurements.overlayPeers(world).entrySet()),
                        peer -> Map.entry(
                                peer.getKey(), environment.host().probeOverlay(peer.getKey(), peer.getValue())))
                .forEach(result -> outcomes.put(result.getKey(), result.getValue()));
        // The test packets travel between the nodes' Swarm addresses. If overlay traffic uses a separate
        // --data-path-addr, a firewall may legitimately drop them there, so their loss proves nothing.
        boolean lost = outcomes.containsValue(OverlayOutcome.LOST) || outcomes.containsValue(OverlayOutcome.LARGE_LOST);
        if (lost
                && environment.administration().readNodeSetup() instanceof ApiReply.Ok<NodeSetup>(NodeSetup setup)
                && setup.addresses().dataPath().isPresent()
                && !setup.addresses()
                        .dataPath()
                        .equals(world.docker().snapshot().flatMap(SwarmSnapshot::nodeAddress))) {
            outcomes.replaceAll((_, _) -> OverlayOutcome.UNTESTED);
        }
        return outcomes;
    }

    /** Returns the IDs of the other nodes whose gossip port is open. Workers listen on that port too. */
    private Set<String> findReachableNodes(TaskMap taskMap) {
        List<TaskMap.Node> others = taskMap.nodes().values().stream()
                .filter(node -> !taskMap.isOwnNode(node.id()) && node.address().isPresent())
                .toList();
        Predicate<TaskMap.Node> isReachable = node -> environment
                .managerProbe()
                .isPortOpen(new Endpoint(node.address().orElseThrow(), Endpoint.GOSSIP_PORT));
        return environment.threads().filter(others, isReachable).stream()
                .map(TaskMap.Node::id)
                .collect(Collectors.toSet());
    }

    /** Lists the services and their tasks. */
    public static ApiReply<Workload> workload(ServiceGateway docker) {
        return docker.listServices()
                .flatMap(services -> docker.listTasks(services)
                        .map(tasks -> new Workload(services, tasks, docker.listsEndedTasks())));
    }
}
