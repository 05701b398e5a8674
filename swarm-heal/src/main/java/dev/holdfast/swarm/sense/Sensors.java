package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.rules.RejoinGossip;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.journal.Journal;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs each {@link Question} by doing the I/O for it against Docker, the kernel or the network. Calls block, but
 * all have timeouts. Thread-safe.
 */
public final class Sensors {

    /** Longer than another agent's own probe takes. */
    static final Duration PEER_TIMEOUT = Duration.ofSeconds(2);

    private final Ports environment;
    private final Journal journal;
    private final KeptSpecs keptSpecs;

    public Sensors(Ports environment, Journal journal) {
        this.environment = environment;
        this.journal = journal;
        this.keptSpecs = new KeptSpecs(environment);
    }

    /** Runs the query, and returns its result with the start and end times. */
    @SuppressWarnings("unchecked")
    public <T> Observation.Answered<T> ask(Question<T> query, World world) {
        Moment requestedAt = environment.clock().moment();
        return new Observation.Answered<>(
                query,
                (T) dispatch(query, world),
                requestedAt,
                environment.clock().moment());
    }

    /** The {@code world} supplies inputs that are too large to be part of the query. */
    private Object dispatch(Question<?> query, World world) {
        return switch (query) {
            case Question.Poll _ -> poll();
            case Question.Disk _ -> journal.check();
            case Question.Report(String agent) -> environment.peers().report(agent, PEER_TIMEOUT);
            case Question.Ask(String agent, PeerRequest request) ->
                environment.peers().ask(agent, request, PEER_TIMEOUT);
            case Question.Addresses _ -> environment.addresses().current();
            case Question.Containers _ -> environment.services().containers();
            case Question.Services _ -> workload(environment.services());

            // Evidence for or against forcing a new cluster.
            case Question.Local _ -> new ForceSensors(environment, world).local();
            case Question.Probe(Endpoint manager) -> new ForceSensors(environment, world).probe(manager);
            case Question.AskWitness(Witness witness) -> new ForceSensors(environment, world).witness(witness);
            case Question.IsManager(Endpoint manager) -> new ForceSensors(environment, world).isManager(manager);
            case Question.Rivals _ -> new ForceSensors(environment, world).rivals();

            // Recovery after a force.
            case Question.Listens _ -> listensOnGossipPort(world.engine().snapshot());
            case Question.Networks _ -> requireLeader(world).then(this::inspectOverlay);
            case Question.Clients _ -> requireLeader(world).then(this::checkAsClient);
            case Question.Standalone _ -> environment.services().standalone();
            case Question.DaemonStatus _ -> environment.services().daemon();
            case Question.GossipPeers _ -> environment.services().gossipPeers();
            case Question.Drained(String healer) ->
                RejoinGossip.objection(
                        environment.peers().ask(healer, new PeerRequest.Drain(), PEER_TIMEOUT), world.now());
            case Question.Connect(Endpoint endpoint) -> environment.managers().answers(endpoint);
            case Question.Stalled _ -> findStalledManagers(world);
            case Question.LinksDown _ -> environment.host().linksDown();
            case Question.LinkDown(int index) -> environment.host().linksDown().containsKey(index);

            // Manager membership and rejoining.
            case Question.Port(Endpoint manager) -> environment.managers().ask(manager);
            case Question.Dropped dropped -> keptSpecs.look(dropped, world);

            case Question.Inventory _ -> environment.administration().inventory();
            case Question.Setup _ -> environment.administration().setup();
            case Question.NewAddress(String oldAddress) -> findReplacementAddress(oldAddress, world);
            case Question.JoinTokensSynced(boolean keep) ->
                keep ? SavedJoinTokens.update(environment) : SavedJoinTokens.delete(environment);
            case Question.WayBack request -> JoinAccess.obstacle(environment, request);

            // Data.
            case Question.LivingNodes _ -> findReachableNodes(world.memory().tasks());

            // Addresses of services.
            case Question.Claimants _ -> environment.services().claimants();
            case Question.OpenPorts probe -> OpenPorts.of(probe, environment);
        };
    }

    private Set<Endpoint> findStalledManagers(World world) {
        return Manager.endpoints(world.managers())
                .filter(environment.host()::isStalled)
                .collect(Collectors.toSet());
    }

    private Optional<InetAddress> findReplacementAddress(String oldAddress, World world) {
        return Optional.ofNullable(AdvertiseAddress.literal(oldAddress))
                .map(lost -> environment
                        .addresses()
                        .replacementFor(lost, world.settings().swarm().vips()))
                .map(source -> source.address());
    }

    private Engine.Reading poll() {
        SwarmGateway docker = environment.swarm();
        return new Engine.Reading(
                SwarmClassifier.classify(docker.observe(), environment.clock().nanos()),
                docker.dataFolder(),
                docker.hasLiveRestore());
    }

    /** Returns true for a node without an address, which is not expected to listen. */
    private boolean listensOnGossipPort(@Nullable SwarmSnapshot snapshot) {
        return snapshot == null
                || snapshot.nodeAddress().isEmpty()
                || environment.managers().listensHere(new Endpoint(snapshot.nodeAddress(), Endpoint.GOSSIP_PORT));
    }

    private static ApiReply<SwarmSnapshot> requireLeader(World world) {
        return world.engine()
                .withLeader()
                .<ApiReply<SwarmSnapshot>>map(ApiReply.Ok::new)
                .orElseGet(ApiReply.NotAsked::new);
    }

    private ApiReply<Overlay> inspectOverlay(SwarmSnapshot snapshot) {
        ServiceGateway docker = environment.services();
        return docker.loadBalancers(snapshot.nodeAddress())
                .then(balancers -> docker.gossipPeers().map(peers -> new Overlay(peers, Set.copyOf(balancers))));
    }

    /** Lists the tasks afresh, because a task that has moved since the last listing would look like a fault. */
    private ApiReply<List<CheckResult>> checkAsClient(SwarmSnapshot snapshot) {
        ClientSensor client = new ClientSensor(environment.services(), environment.managers(), environment.threads());
        return workload(environment.services()).map(workload -> client.check(snapshot, workload));
    }

    private Set<String> findReachableNodes(TaskMap taskMap) {
        List<TaskMap.Node> others = taskMap.nodes().values().stream()
                .filter(node ->
                        !node.id().equals(taskMap.nodeId()) && !node.address().isEmpty())
                .toList();
        Predicate<TaskMap.Node> isReachable =
                node -> environment.managers().answers(new Endpoint(node.address(), Endpoint.GOSSIP_PORT));
        return environment.threads().filter(others, isReachable).stream()
                .map(TaskMap.Node::id)
                .collect(Collectors.toSet());
    }

    /** Lists the services and their tasks. */
    public static ApiReply<Workload> workload(ServiceGateway docker) {
        return docker.services()
                .then(services -> docker.tasks().map(tasks -> new Workload(services, tasks, docker.listsEndedTasks())));
    }

    public KeptSpecs keptSpecs() {
        return keptSpecs;
    }
}
