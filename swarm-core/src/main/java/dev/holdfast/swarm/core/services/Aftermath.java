package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.Optional;

/**
 * This agent's last force, and what it has done since.
 *
 * @param lastStep the force, or the latest call that stopped this node again right after it
 */
public record Aftermath(History.Entry force, History since, History.Entry lastStep) {

    /** Covers an engine that starts slowly, and a task that stops slowly. */
    private static final Duration LASTS = Duration.ofSeconds(90);

    /** {@return empty if this node was never forced, or has left the Swarm since} */
    public static Optional<Aftermath> of(World world) {
        History.Entry force = world.history().last(Action.FORCE).orElse(null);
        if (force == null) {
            return Optional.empty();
        }
        History since = world.history().after(force);
        History.Entry lastStep = since.entries().reversed().stream()
                .filter(entry -> entry.wasMade() && isStep(entry.call()))
                .findFirst()
                .orElse(force);
        return since.last(Action.LEAVE).isPresent()
                ? Optional.empty()
                : Optional.of(new Aftermath(force, since, lastStep));
    }

    private static boolean isStep(Call call) {
        return call instanceof Call.ReviveNetwork
                || call instanceof Call.StartNode
                || (call instanceof Call.RestartEngine restart && restart.withForce());
    }

    /** {@return whether no further step of a force can follow} */
    public static boolean isOver(World world) {
        return of(world).filter(after -> after.lasts(world.now())).isEmpty();
    }

    public boolean lasts(Moment now) {
        return lastStep.ended().isWithin(LASTS, now);
    }

    /** {@return whether an answer has been the same for that long after the last step} */
    public boolean hasHeld(Timed<?> answer, Duration time) {
        return answer.heldFor(time) && !lastStep.ended().isWithin(time, answer.asked());
    }
}
