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
 * A world that goes on after a loss. It stands in for the sensors: what the loss does not touch stays as it really is.
 *
 * @param real the world before the loss
 */
public record Rehearsal(World real, Loss loss, World world) {
    static Rehearsal begin(World real, Loss loss) {
        return new Rehearsal(real, loss, real.after(new Observation.Ordered(Order.NONE))).at(real.now());
    }

    public Rehearsal after(Observation seen) {
        return new Rehearsal(real, loss, world.after(seen));
    }

    /** {@return the rehearsal at a later time, with the reports and the poll of that time} */
    public Rehearsal at(Moment now) {
        Hosts hosts = real.hosts();
        List<Hosts.Host> left = real.heard(Hosts.PRESENT).stream()
                .filter(report -> !loss.agents().contains(report.agent()))
                .map(report -> Hosts.Host.of(leaderless(report), now))
                .toList();
        return after(new Observation.Tick(
                        now, new Hosts(hosts.off(), hosts.configured(), left, hosts.counted(), hosts.byAddress())))
                .ask(new Question.Disk())
                .ask(new Question.Poll());
    }

    /** {@return the rehearsal with an answer to that question, if it can be foreseen} */
    @SuppressWarnings("unchecked")
    public <T> Rehearsal ask(Question<T> question) {
        return answer(question)
                .map(value -> after(new Observation.Answered<>(question, (T) value, world.now(), world.now())))
                .orElse(this);
    }

    private Optional<?> answer(Question<?> question) {
        return switch (question) {
            case Question.Poll _ -> Optional.ofNullable(real.engine().poll()).map(poll -> leaderless(poll.value()));
            case Question.Probe(Endpoint at) ->
                Optional.of(new Sightings.Probe(
                        real.managers().stream()
                                        .anyMatch(one ->
                                                at.equals(one.endpoint()) && one.isReached() && reaches(one.id()))
                                ? Reach.ANSWERS
                                : Reach.SILENT,
                        List.of(),
                        null));
            case Question.AskWitness witness -> real.answer(witness).map(this::afterLoss);
            case Question.DaemonStatus _ -> Optional.of(new ApiReply.NotAsked<>());
            case Question.Rivals _ -> Optional.of(new OneWayCut.Deaf(List.of(), List.of()));
            case Question.LivingNodes _ ->
                real.engine()
                        .withLeader()
                        .map(seen -> seen.readyNodes().stream()
                                .filter(id -> !id.equals(seen.nodeId()) && reaches(id))
                                .collect(Collectors.toSet()));
            default -> real.answer(question);
        };
    }

    private boolean reaches(String nodeId) {
        return !loss.nodes().contains(nodeId)
                && !loss.cutOff().contains(nodeId)
                && !loss.cutOff().contains(real.nodeId());
    }

    /** A witness that counts is reached over the Swarm's network, and is lost with it. */
    private Witness.Answer afterLoss(Witness.Answer now) {
        String name = now.witness().toString();
        boolean lost = loss.witnesses().contains(name)
                || (now.outcome() == Witness.Outcome.ANSWERED && loss.cutOff().contains(real.nodeId()));
        return lost ? new Witness.Answer(now.witness(), Witness.Outcome.SILENT, name) : now;
    }

    private static Engine.Reading leaderless(Engine.Reading now) {
        SwarmSnapshot seen = now.snapshot();
        return seen.state() != SwarmState.HAS_LEADER
                ? now
                : new Engine.Reading(
                        new SwarmSnapshot(
                                SwarmState.NO_LEADER,
                                "",
                                null,
                                seen.nodeId(),
                                seen.nodeAddress(),
                                seen.managers(),
                                List.of(),
                                null,
                                seen.observedNanos(),
                                EngineFault.NONE,
                                SwarmSnapshot.LocalState.OTHER),
                        now.dataFolder(),
                        now.liveRestore());
    }

    /** All copies with a leader are equally new. */
    private AgentReport leaderless(AgentReport now) {
        boolean manager = now.state() == SwarmState.HAS_LEADER;
        Set<String> running = real.memory().tasks().services().stream()
                .filter(service -> service.nodes().contains(now.nodeId()))
                .map(service -> service.spec().id())
                .collect(Collectors.toSet());
        return new AgentReport(
                now.agent(),
                loss.masters().contains(now.agent()),
                manager ? SwarmState.NO_LEADER : now.state(),
                now.stateMillis(),
                now.nodeId(),
                now.nodeAddress(),
                now.clusterId(),
                "",
                manager ? real.memory().copy().version() : now.lineage(),
                now.observes(),
                running,
                null,
                now.serving(),
                now.dataLocations(),
                now.obstacle(),
                null,
                ForceNews.NONE,
                0);
    }
}
