package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.Reach;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.ForceNews;
import dev.holdfast.swarm.core.peer.Loss;
import dev.holdfast.swarm.core.time.Moment;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Simulates how the {@link World} would evolve after a hypothetical loss of hosts and of the quorum, for
 * {@code holdfast whatif}. It replaces the sensors: queries that the loss affects get simulated results, and all
 * others keep their real results.
 *
 * @param real the actual world, before the loss
 * @param loss the hosts and witnesses that are assumed to be lost
 * @param world the simulated world
 */
public record Rehearsal(World real, Loss loss, World world) {
    static Rehearsal begin(World real, Loss loss) {
        return new Rehearsal(real, loss, real.after(new Observation.Ordered(Order.NONE))).at(real.now());
    }

    public Rehearsal after(Observation observation) {
        return new Rehearsal(real, loss, world.after(observation));
    }

    /** Advances the simulation to the given time, with fresh peer reports and a fresh poll of Docker. */
    public Rehearsal at(Moment now) {
        Hosts peers = real.hosts();
        List<Hosts.Host> survivors = real.heard(Hosts.PRESENT).stream()
                .filter(report -> !loss.agents().contains(report.agent()))
                .map(report -> Hosts.Host.of(withoutLeader(report), now))
                .toList();
        return after(new Observation.Tick(
                        now, new Hosts(peers.off(), peers.configured(), survivors, peers.counted(), peers.byAddress())))
                .ask(new Question.Disk())
                .ask(new Question.Poll());
    }

    /** Adds the predicted result of the query to the simulated world. Does nothing if there is no prediction. */
    @SuppressWarnings("unchecked")
    public <T> Rehearsal ask(Question<T> query) {
        return predictResult(query)
                .map(value -> after(new Observation.Answered<>(query, (T) value, world.now(), world.now())))
                .orElse(this);
    }

    private Optional<?> predictResult(Question<?> query) {
        return switch (query) {
            case Question.Poll _ -> Optional.ofNullable(real.engine().poll()).map(poll -> withoutLeader(poll.value()));
            case Question.Probe(Endpoint endpoint) -> Optional.of(predictProbe(endpoint));
            case Question.AskWitness witness -> real.answer(witness).map(this::predictWitness);
            case Question.DaemonStatus _ -> Optional.of(new ApiReply.NotAsked<>());
            case Question.Rivals _ -> Optional.of(new OneWayCut.Deaf(List.of(), List.of()));
            case Question.LivingNodes _ -> real.engine().withLeader().map(this::reachableNodes);
            default -> real.answer(query);
        };
    }

    private Sightings.Probe predictProbe(Endpoint endpoint) {
        boolean reachable = real.managers().stream()
                .anyMatch(manager ->
                        endpoint.equals(manager.endpoint()) && manager.isReached() && staysReachable(manager.id()));
        return new Sightings.Probe(reachable ? Reach.ANSWERS : Reach.SILENT, List.of(), null);
    }

    private Set<String> reachableNodes(SwarmSnapshot snapshot) {
        return snapshot.readyNodes().stream()
                .filter(id -> !id.equals(snapshot.nodeId()) && staysReachable(id))
                .collect(Collectors.toSet());
    }

    private boolean staysReachable(String nodeId) {
        return !loss.nodes().contains(nodeId)
                && !loss.cutOff().contains(nodeId)
                && !loss.cutOff().contains(real.nodeId());
    }

    /** A valid witness is reached over the Swarm's network, so a host that is cut off loses the witness too. */
    private Witness.Answer predictWitness(Witness.Answer actual) {
        String name = actual.witness().toString();
        boolean lost = loss.witnesses().contains(name)
                || (actual.outcome() == Witness.Outcome.ANSWERED
                        && loss.cutOff().contains(real.nodeId()));
        return lost ? new Witness.Answer(actual.witness(), Witness.Outcome.SILENT, name) : actual;
    }

    private static Engine.Reading withoutLeader(Engine.Reading actual) {
        SwarmSnapshot snapshot = actual.snapshot();
        if (snapshot.state() != SwarmState.HAS_LEADER) {
            return actual;
        }
        return new Engine.Reading(
                new SwarmSnapshot(
                        SwarmState.NO_LEADER,
                        "",
                        null,
                        snapshot.nodeId(),
                        snapshot.nodeAddress(),
                        snapshot.managers(),
                        List.of(),
                        null,
                        snapshot.observedNanos(),
                        EngineFault.NONE,
                        SwarmSnapshot.LocalState.OTHER),
                actual.dataFolder(),
                actual.liveRestore());
    }

    /** Predicts a peer's report. Managers that share a leader are assumed to have this node's state version. */
    private AgentReport withoutLeader(AgentReport actual) {
        boolean manager = actual.state() == SwarmState.HAS_LEADER;
        Set<String> running = real.memory().tasks().services().stream()
                .filter(service -> service.nodes().contains(actual.nodeId()))
                .map(service -> service.spec().id())
                .collect(Collectors.toSet());
        return new AgentReport(
                actual.agent(),
                loss.masters().contains(actual.agent()),
                manager ? SwarmState.NO_LEADER : actual.state(),
                actual.stateMillis(),
                actual.nodeId(),
                actual.nodeAddress(),
                actual.clusterId(),
                "",
                manager ? real.memory().copy().version() : actual.lineage(),
                actual.observes(),
                running,
                null,
                actual.serving(),
                actual.dataLocations(),
                actual.obstacle(),
                null,
                ForceNews.NONE,
                0);
    }
}
