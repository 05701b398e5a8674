package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.Aftermath;
import dev.holdfast.swarm.core.services.StoppedTasks;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Restores this node's overlay network if a force has left it dead, by stopping the node and forcing again. Without that
 * network no name resolves and no task starts. If the node stays stopped, {@link StartNode} goes on.
 */
final class ReviveNetwork implements Rule {

    /** A working network opens its port when the engine accepts the force. A needless revival costs little then: the tasks have just been stopped. */
    private static final Duration OPENS_AT_ONCE = Duration.ofSeconds(5);

    /** After any other start of the node it has taken up to 12 s. */
    private static final Duration OPENS_WITHIN = Duration.ofSeconds(25);

    /** A force takes 9 s. It takes longer if the engine runs into a time-out, and answers before its node is ready. */
    private static final Duration SMOOTH_FORCE = Duration.ofSeconds(20);

    private static final Duration EVERY = Duration.ofSeconds(1);

    @Override
    public Plan decide(World world) {
        Aftermath after = ifDead(world).orElse(null);
        if (after == null || !(after.force().call() instanceof Call.Force force)) {
            return Plan.allWell();
        }
        Timed<Boolean> port = world.answers().to(new Question.Listens()).orElseThrow();
        History.Entry step = after.lastStep();
        boolean smooth = step.equals(after.force())
                && step.result() == Result.SUCCESS
                && !step.begun().isBefore(world.timers().started())
                && step.begun().isWithin(SMOOTH_FORCE, step.ended());
        Long index = world.answer(new Question.LogEnd()).orElse(null);
        if (index == null || !after.hasHeld(port, smooth ? OPENS_AT_ONCE : OPENS_WITHIN)) {
            return new Plan.Wait(
                    Reason.STALE_EVIDENCE, "port " + Endpoint.GOSSIP_PORT + " may still open", world.now());
        }
        List<Manager> others = Manager.without(force.managers(), world.nodeId());
        return others.isEmpty()
                ? new Plan.Refuse(Reason.MANAGERS_UNKNOWN, "a node that stays stopped could not be started again")
                : new Plan.Act(
                        new Call.ReviveNetwork(force.request(), others, index, StoppedTasks.here(world)),
                        Reason.NETWORK_DEAD,
                        "port " + Endpoint.GOSSIP_PORT);
    }

    @Override
    public List<Need> needs(World world) {
        return ifDead(world).isEmpty()
                ? List.of()
                : List.of(
                        new Need(new Question.Listens(), EVERY),
                        new Need(new Question.LogEnd(), OPENS_WITHIN),
                        new Need(new Question.Containers(), OPENS_WITHIN));
    }

    private static Optional<Aftermath> ifDead(World world) {
        return world.answer(new Question.Listens()).orElse(true)
                        || !world.engine().leadsAlone()
                ? Optional.empty()
                : Aftermath.of(world)
                        .filter(after -> after.lasts(world.now())
                                && after.since().last(Action.REVIVE_NETWORK).isEmpty());
    }
}
