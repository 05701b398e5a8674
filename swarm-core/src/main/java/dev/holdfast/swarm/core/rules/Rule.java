package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * One thing that the agent may want to do. Pure and without state. It leaves the policy, limits, the age of its facts and the turn of other
 * hosts to the gate.
 */
public interface Rule {

    /** {@return what it wants now, or why it wants nothing} */
    Plan decide(World world);

    /** {@return what it must know now, besides the engine's state} All of it is asked again right before a call. */
    default List<Need> needs(World world) {
        return List.of();
    }

    /** {@return for how long it must have wanted that without a break} Many faults end by themselves. */
    default Duration grace(Plan.Act wish, World world) {
        return Duration.ZERO;
    }

    /** {@return the question for other hosts' objection} They may act on it, so it is asked only while the gate has none of its own. */
    default Optional<Question<Optional<Plan>>> consent(Plan.Act wish, World world) {
        return Optional.empty();
    }

    /** {@return the first wish that its limit allows, else the first} One subject must not hold up the others. */
    static Plan firstWithinLimit(List<Plan.Act> wishes, World world) {
        return wishes.isEmpty()
                ? Plan.allWell()
                : Collections.min(wishes, Comparator.comparing(wish -> world.isOverLimit(wish.call())));
    }
}
