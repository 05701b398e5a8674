package dev.holdfast.agent.whatif;

import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;

/**
 * What healing does after the quorum is lost.
 *
 * @param host the MASTER that decides; empty if no host holds a virtual address
 * @param plan {@link Plan#kind()}, for example {@code force} or {@code refuse}; {@code unknown} if only a manager can tell
 * @param reason the name under which {@code heal status} would show that plan
 * @param afterSeconds from the moment when Docker reports that there is no leader
 * @param text the same as a sentence
 */
record HealingForecast(String host, String plan, String reason, long afterSeconds, String text) {

    boolean heals() {
        return plan.equals(Action.FORCE.label());
    }
}
