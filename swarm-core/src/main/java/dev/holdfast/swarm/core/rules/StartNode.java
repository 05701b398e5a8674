package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.force.Evidence;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.Sightings;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Repeats the force for a node that {@link ReviveNetwork} has stopped and not started again. Its state is still on disk. */
final class StartNode implements Rule {

    /** After this time the node is left to the operator. */
    private static final Duration GIVE_UP = Duration.ofMinutes(10);

    /** An agent that can't read the raft log would not notice that an operator made the node leave. */
    private static final Duration GIVE_UP_BLIND = Duration.ofMinutes(1);

    private static final Duration EVERY = Duration.ofSeconds(5);

    @Override
    public Plan decide(World world) {
        Call.ReviveNetwork revival = unfinished(world);
        if (revival == null) {
            return Plan.allWell();
        }
        if (!world.knows(needs(world))) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, "", world.now());
        }
        // If the data is gone, a force would make an empty Swarm.
        if (revival.index() > 0 && world.answer(new Question.LogEnd()).orElseThrow() == 0) {
            return new Plan.Nothing(Reason.ON_PURPOSE, "");
        }
        List<Manager> others = revival.others();
        if (others.isEmpty()) {
            return new Plan.Refuse(Reason.MANAGERS_UNKNOWN, "the node stays stopped");
        }
        for (Question.AskWitness witness : witnesses(world)) {
            Witness.Answer answer = world.answer(witness).orElseThrow();
            if (answer.outcome() == Witness.Outcome.SILENT) {
                return new Plan.Refuse(Reason.WITNESS_SILENT, answer.detail());
            }
        }
        Quorum without = Quorum.of(others, manager -> mayVote(manager, world)).plus(false);
        if (without.holds()) {
            return new Plan.Refuse(Reason.QUORUM_WITHOUT_US, without.text());
        }
        // One that answers may have healed the Swarm while this agent was away. Its report needs time to arrive.
        Moment heard = world.timers().started().plus(SwarmSnapshot.MAX_AGE);
        if (world.engine().lastLeaderId().isEmpty()
                && world.now().isBefore(heard)
                && others.stream().anyMatch(manager -> mayVote(manager, world))) {
            return new Plan.Wait(Reason.GRACE, "the other agents may not be heard yet", heard);
        }
        return world.heard(SwarmSnapshot.MAX_AGE).stream()
                .filter(AgentReport::seesLeader)
                .filter(report -> world.isSameCluster(report)
                        || others.stream().map(Manager::id).anyMatch(report.nodeId()::equals))
                .findFirst()
                .<Plan>map(report -> new Plan.Refuse(Reason.PEER_SEES_LEADER, report.agent()))
                .orElse(new Plan.Act(new Call.StartNode(revival.request()), Reason.NODE_STOPPED, ""));
    }

    @Override
    public List<Need> needs(World world) {
        Call.ReviveNetwork revival = unfinished(world);
        if (revival == null) {
            return List.of();
        }
        List<Need> needs = new ArrayList<>(List.of(new Need(new Question.LogEnd(), EVERY)));
        Manager.endpoints(revival.others())
                .forEach(endpoint -> needs.add(new Need(new Question.Probe(endpoint), EVERY)));
        witnesses(world).forEach(witness -> needs.add(new Need(witness, EVERY)));
        return List.copyOf(needs);
    }

    /** The others may have a quorum again, which a host that is cut off can't see. An operator's order has accepted that. */
    private static List<Question.AskWitness> witnesses(World world) {
        boolean ordered = world.history()
                .last(Action.FORCE)
                .filter(force -> force.act().reason() == Reason.ORDERED)
                .isPresent();
        return ordered ? List.of() : Evidence.witnesses(world);
    }

    private static boolean mayVote(Manager manager, World world) {
        Endpoint endpoint = manager.endpoint();
        return endpoint == null
                || world.answer(new Question.Probe(endpoint))
                        .map(Sightings.Probe::answers)
                        .orElse(true);
    }

    private static Call.@Nullable ReviveNetwork unfinished(World world) {
        Engine engine = world.engine();
        History.Entry begun = engine.is(SwarmState.INACTIVE)
                ? world.history().last(Action.REVIVE_NETWORK).orElse(null)
                : null;
        if (begun == null || !(begun.call() instanceof Call.ReviveNetwork revival)) {
            return null;
        }
        History since = world.history().after(begun);
        boolean hasLed = since.last(Action.START_NODE).orElse(begun).result() == Result.SUCCESS
                || (!engine.lastLeaderId().isEmpty() && begun.ended().isBefore(engine.leaderSeen()));
        boolean inTime = begun.ended().isWithin(revival.index() > 0 ? GIVE_UP : GIVE_UP_BLIND, world.now());
        return inTime && !hasLed && since.last(Action.LEAVE).isEmpty() ? revival : null;
    }
}
