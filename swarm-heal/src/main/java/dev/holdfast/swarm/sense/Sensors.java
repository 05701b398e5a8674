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
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Answers each {@link Question}. Blocks, but never for ever. Thread-safe. */
public final class Sensors {

    /** Longer than another agent's own probe takes. */
    static final Duration PEER_TIMEOUT = Duration.ofSeconds(2);

    private final Ports ports;
    private final Journal journal;
    private final KeptSpecs keptSpecs;

    public Sensors(Ports ports, Journal journal) {
        this.ports = ports;
        this.journal = journal;
        this.keptSpecs = new KeptSpecs(ports);
    }

    /** {@return the answer, with its times} */
    @SuppressWarnings("unchecked")
    public <T> Observation.Answered<T> ask(Question<T> question, World world) {
        Moment asked = ports.clock().moment();
        return new Observation.Answered<>(
                question, (T) answer(question, world), asked, ports.clock().moment());
    }

    /** @param world for what is too large to be part of a question */
    private Object answer(Question<?> question, World world) {
        return switch (question) {
            case Question.Poll _ -> poll();
            case Question.Disk _ -> journal.check();
            case Question.Report(String agent) -> ports.peers().report(agent, PEER_TIMEOUT);
            case Question.Ask(String agent, PeerRequest request) ->
                ports.peers().ask(agent, request, PEER_TIMEOUT);
            case Question.Addresses _ -> ports.addresses().current();
            case Question.Containers _ -> ports.services().containers();
            case Question.Services _ -> workload(ports.services());

            // Before a force.
            case Question.Local _ -> new ForceSensors(ports, world).local();
            case Question.Probe(Endpoint manager) -> new ForceSensors(ports, world).probe(manager);
            case Question.AskWitness(Witness witness) -> new ForceSensors(ports, world).witness(witness);
            case Question.IsManager(Endpoint manager) -> new ForceSensors(ports, world).isManager(manager);
            case Question.Rivals _ -> new ForceSensors(ports, world).rivals();

            // After a force.
            case Question.Listens _ -> listens(world.engine().snapshot());
            case Question.Networks _ -> withLeader(world).then(this::overlay);
            case Question.Clients _ -> withLeader(world).then(this::clients);
            case Question.Standalone _ -> ports.services().standalone();
            case Question.DaemonStatus _ -> ports.services().daemon();
            case Question.GossipPeers _ -> ports.services().gossipPeers();
            case Question.Drained(String healer) ->
                RejoinGossip.objection(ports.peers().ask(healer, new PeerRequest.Drain(), PEER_TIMEOUT), world.now());
            case Question.Connect(Endpoint to) -> ports.managers().answers(to);
            case Question.Stalled _ ->
                Manager.endpoints(world.managers())
                        .filter(ports.host()::isStalled)
                        .collect(Collectors.toSet());
            case Question.LinksDown _ -> ports.host().linksDown();
            case Question.LinkDown(int index) -> ports.host().linksDown().containsKey(index);

            // The managers.
            case Question.Port(Endpoint manager) -> ports.managers().ask(manager);
            case Question.Dropped dropped -> keptSpecs.look(dropped, world);

            case Question.Inventory _ -> ports.administration().inventory();
            case Question.Setup _ -> ports.administration().setup();
            case Question.NewAddress(String old) ->
                Optional.ofNullable(AdvertiseAddress.literal(old))
                        .map(lost -> ports.addresses()
                                .replacementFor(lost, world.settings().swarm().vips()))
                        .map(source -> source.address());
            case Question.JoinTokensSynced(boolean keep) ->
                keep ? SavedJoinTokens.update(ports) : SavedJoinTokens.delete(ports);
            case Question.WayBack way -> JoinAccess.obstacle(ports, way);

            // Data.
            case Question.LivingNodes _ -> livingNodes(world.memory().tasks());

            // Addresses of services.
            case Question.Claimants _ -> ports.services().claimants();
            case Question.OpenPorts open -> OpenPorts.of(open, ports);
        };
    }

    private Engine.Reading poll() {
        SwarmGateway engine = ports.swarm();
        return new Engine.Reading(
                SwarmClassifier.classify(engine.observe(), ports.clock().nanos()),
                engine.dataFolder(),
                engine.hasLiveRestore());
    }

    /** A node without an address has no port to miss. */
    private boolean listens(@Nullable SwarmSnapshot seen) {
        return seen == null
                || seen.nodeAddress().isEmpty()
                || ports.managers().listensHere(new Endpoint(seen.nodeAddress(), Endpoint.GOSSIP_PORT));
    }

    private static ApiReply<SwarmSnapshot> withLeader(World world) {
        return world.engine()
                .withLeader()
                .<ApiReply<SwarmSnapshot>>map(ApiReply.Ok::new)
                .orElseGet(ApiReply.NotAsked::new);
    }

    private ApiReply<Overlay> overlay(SwarmSnapshot seen) {
        ServiceGateway engine = ports.services();
        return engine.loadBalancers(seen.nodeAddress())
                .then(all -> engine.gossipPeers().map(peers -> new Overlay(peers, Set.copyOf(all))));
    }

    /** Lists the tasks anew, because one that has moved would look like a fault. */
    private ApiReply<List<CheckResult>> clients(SwarmSnapshot seen) {
        ClientSensor client = new ClientSensor(ports.services(), ports.managers(), ports.threads());
        return workload(ports.services()).map(all -> client.check(seen, all));
    }

    private Set<String> livingNodes(TaskMap map) {
        List<TaskMap.Node> others = map.nodes().values().stream()
                .filter(node ->
                        !node.id().equals(map.nodeId()) && !node.address().isEmpty())
                .toList();
        Predicate<TaskMap.Node> lives =
                node -> ports.managers().answers(new Endpoint(node.address(), Endpoint.GOSSIP_PORT));
        return ports.threads().filter(others, lives).stream()
                .map(TaskMap.Node::id)
                .collect(Collectors.toSet());
    }

    /** {@return the answer to {@link Question.Services}} */
    public static ApiReply<Workload> workload(ServiceGateway engine) {
        return engine.services()
                .then(services -> engine.tasks().map(tasks -> new Workload(services, tasks, engine.listsEndedTasks())));
    }

    public KeptSpecs keptSpecs() {
        return keptSpecs;
    }
}
