package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.Following;
import dev.holdfast.swarm.core.world.History;
import org.slf4j.LoggerFactory;

/** Hears what the loop finds and does. Methods are called from several threads, and must return at once. */
public interface HealListener {

    /** A round has found where addresses belong. It does not wait for the first poll, which is slow without a quorum. */
    default void followed(Following latest) {}

    /** A round has ended. */
    default void round(Round round) {}

    /** A rule's plan has changed its kind or reason. */
    default void decided(Rules rule, Plan plan) {}

    /** A call has ended, or was cancelled. */
    default void acted(History.Entry entry) {}

    /** A part of the loop has a bug. The others go on. */
    default void failed(RuntimeException bug) {
        LoggerFactory.getLogger(Reconciler.class).error("Swarm: a part of a round failed", bug);
    }
}
