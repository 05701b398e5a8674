package dev.holdfast.agent.cluster.heal;

import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.journal.Journal;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A snapshot of self-healing, for the status and the metrics.
 *
 * <p>The reconciler is the control loop of self-healing. A {@link Round} is one pass of that loop, and the
 * {@link Journal} is its persistent record of the operations that it has run.
 *
 * @param round a fresh evaluation of all rules, made for this snapshot without acting on it
 * @param operationCounts the numbers of operations in the journal, by action and result
 * @param refusals how often the reconciler has refused to act since the agent started, by reason
 */
public record HealerStatus(Round round, Map<Journal.Outcome, Long> operationCounts, Map<Reason, Long> refusals) {
    /** Returns the numbers of successful and of failed runs of an action. */
    public Map<Result, Long> countResults(Action action) {
        return Stream.of(Result.SUCCESS, Result.FAILURE)
                .collect(Collectors.toMap(
                        result -> result,
                        result -> operationCounts.getOrDefault(new Journal.Outcome(action, result), 0L)));
    }
}
