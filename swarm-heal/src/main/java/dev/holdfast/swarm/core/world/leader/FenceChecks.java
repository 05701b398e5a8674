package dev.holdfast.swarm.core.world.leader;

import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.QueryResults;
import java.util.List;
import java.util.Optional;

/**
 * The results of the fence check since the quorum was lost. They are kept here because {@link QueryResults} drops a
 * result as soon as its query is no longer polled, and the fence check only runs once per attempt.
 *
 * @param latest the latest attempt; empty if there has been none since the last leader or forced recovery
 * @param consecutiveFailures the number of failed attempts, which determines the backoff
 */
public record FenceChecks(Optional<Attempt> latest, int consecutiveFailures) {
    public static final FenceChecks NONE = new FenceChecks(Optional.empty(), 0);

    /** One run of the fence check for all lost managers, with the result of its {@link Query.CheckFence}. */
    public record Attempt(Query.CheckFence query, List<String> failures, Timestamp endedAt) {
        /** Returns whether every lost manager was confirmed to be powered off. */
        public boolean isConfirmed() {
            return failures.isEmpty();
        }
    }

    public FenceChecks update(Observation observation, World world) {
        if (world.hasLeader()) {
            return NONE;
        }
        return switch (observation) {
            case Observation.QueryCompleted<?> completed
            when completed.query() instanceof Query.CheckFence query -> {
                List<String> failures =
                        observation.asResultOf(query).orElseThrow().value();
                yield new FenceChecks(
                        Optional.of(new Attempt(query, failures, completed.receivedAt())),
                        failures.isEmpty() ? 0 : consecutiveFailures + 1);
            }
            // A confirmation is only good for one forced recovery.
            case Observation.ActionRecorded(ActionHistory.Entry entry)
            when entry.action() == Action.FORCE && entry.result() != Result.RUNNING -> NONE;
            default -> this;
        };
    }
}
