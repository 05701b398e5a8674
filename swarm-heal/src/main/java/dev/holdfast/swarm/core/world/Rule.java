package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Proposes one kind of repair, such as forcing a new cluster or removing a leaked network link. Each
 * reconciliation round evaluates all rules against the {@link World}, the immutable snapshot of what the
 * agent knows.
 *
 * <p>Rules are stateless and perform no I/O. A proposed action runs only if the
 * {@link dev.holdfast.swarm.core.gate.Gate} admits it, so rules need not check the policy, rate limits, stale
 * data or actions of other hosts. Each proposal only states the policy that it requires.
 */
public interface Rule {

    /** Returns the action that this rule proposes now, or the reason why it proposes none. */
    Plan decide(World world);

    /**
     * Returns the queries whose results this rule needs now, besides Docker's Swarm state. All of them are repeated
     * right before the rule's action runs.
     */
    default List<PollRequest> pollRequests(World world) {
        return List.of();
    }

    /**
     * Returns how long the rule must have proposed the action without interruption before it runs. The delay gives
     * transient faults time to end.
     */
    default Duration gracePeriod(Plan.Act action, World world) {
        return Duration.ZERO;
    }

    /**
     * Returns the query that asks other hosts to agree to the action, or empty if no agreement is needed. The
     * query's result is their objection, if any. The other hosts may act on the query, so it is sent only when
     * nothing else holds the action back, except for a short wait for fresh data or for another host's action.
     */
    default Optional<Query.Consent> consentQuery(Plan.Act action, World world) {
        return Optional.empty();
    }

    /**
     * Returns the plan to follow until another agent has approved the action, or empty if the action is approved or
     * needs no approval. Unlike with {@link #consentQuery}, the request and the approval (the <em>clearance</em>) are
     * part of the reports that the agents exchange every second. For example, an agent asks for its node to be drained
     * before it restarts Docker.
     */
    default Optional<Plan> awaitClearance(Plan.Act action, World world) {
        return Optional.empty();
    }

    /**
     * Returns the first action that is within its rate limit, so that one failing target does not block the others.
     * If all actions are over their limit, returns the first.
     */
    static Plan firstWithinLimit(List<Plan.Act> actions, World world) {
        if (actions.isEmpty()) {
            return Plan.nothingToDo();
        }
        return actions.stream()
                .filter(action -> !world.isRateLimited(action.operation()))
                .findFirst()
                .orElse(actions.getFirst());
    }
}
