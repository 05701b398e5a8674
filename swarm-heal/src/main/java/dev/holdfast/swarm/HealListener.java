package dev.holdfast.swarm;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.journal.ForceResult;

/**
 * Receives healing events, for metrics and hooks. Called on the healer's thread; must return soon. The healer writes
 * its own log lines, so a listener need not.
 */
public interface HealListener {

    /** Called after each poll, before any decision. */
    default void polled(SwarmHealer.Poll poll) {}

    /** The Swarm state or the connection fault changed. Also called after the first poll. */
    default void stateChanged(SwarmSnapshot snapshot) {}

    /** The decision changed its kind or reason. */
    default void decided(Plan plan) {}

    /** A force call was made and verified. */
    default void forced(ForceResult result, String detail) {}
}
