package dev.holdfast.swarm.core.gate;

import dev.holdfast.swarm.core.address.AddressPolicy;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.RecoveryProgress;
import dev.holdfast.swarm.core.rules.BackgroundPolling;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;

/**
 * The outcome of one reconciliation round: every rule evaluated against one {@link World}, and every proposed
 * action passed through the {@link Gate}. Computing a round has no side effects; the reconciler acts on it.
 *
 * @param plans the plan of each rule, after the gate's checks
 * @param pendingActions the actions that the rules propose, before the gate's checks
 * @param pollIntervals every query to keep running, with the shortest interval requested for it
 */
public record Round(
        World world, Map<Rules, Plan> plans, List<Plan.Act> pendingActions, Map<Query.Key, Duration> pollIntervals) {

    public static Round evaluate(World world, Gate gate) {
        Map<Rules, Plan> plans = new EnumMap<>(Rules.class);
        List<Plan.Act> proposals = new ArrayList<>();
        List<PollRequest> requests = new ArrayList<>(BackgroundPolling.pollRequests(world));
        requests.addAll(AddressPolicy.pollRequests(world));
        for (Rules rule : Rules.values()) {
            try {
                Plan plan = gate.ruleEvaluator().apply(rule, world);
                if (plan instanceof Plan.Act proposal) {
                    proposals.add(proposal);
                    requests.addAll(Gate.pollRequests(proposal, rule, world));
                    plans.put(rule, gate.admit(proposal, rule, world));
                } else {
                    requests.addAll(rule.pollRequests(world));
                    plans.put(rule, plan);
                }
            } catch (RuntimeException e) {
                // The round must complete. Otherwise no query would run, and the same world would fail forever.
                plans.put(rule, Plan.internalError(e));
            }
        }
        Map<Query.Key, Duration> intervals = new LinkedHashMap<>();
        requests.forEach(request ->
                intervals.merge(request.query().key(), request.interval(), BinaryOperator.minBy(Duration::compareTo)));
        return new Round(world, plans, proposals, intervals);
    }

    /** Returns whether no rule proposes an action or is waiting for something. */
    public boolean isCalm() {
        return pendingActions.isEmpty() && plans.values().stream().noneMatch(Plan.Wait.class::isInstance);
    }

    public Plan plan(Rules rule) {
        return Objects.requireNonNull(plans.get(rule));
    }

    /**
     * Returns the rule whose action may begin now: the first one with an admitted action that may overtake all actions
     * that are running or waiting ahead of it.
     */
    public Optional<Rules> findNextToRun(Map<Rules, Plan.Act> running) {
        List<Plan.Act> ahead = new ArrayList<>(running.values());
        for (Rules rule : Rules.values()) {
            if (plan(rule) instanceof Plan.Act act && !running.containsKey(rule)) {
                if (ahead.stream().allMatch(other -> act.action().mayOvertake(other.action()))) {
                    return Optional.of(rule);
                }
                ahead.add(act);
            }
        }
        return Optional.empty();
    }

    /** Returns the progress of this host's quorum recovery, or empty if there is no current or recent one. */
    public Optional<RecoveryProgress> recovery() {
        return RecoveryProgress.of(world, plan(Rules.FORCE), plan(Rules.HOLD), plan(Rules.RECOVER));
    }

    /** Returns a copy of this round with the plans of some rules replaced. */
    public Round withPlans(Map<Rules, ? extends Plan> replacements) {
        Map<Rules, Plan> changed = new EnumMap<>(plans);
        changed.putAll(replacements);
        return new Round(world, changed, pendingActions, pollIntervals);
    }

    /** Returns the observation that feeds this round's outcome back into the world. */
    public Observation toObservation() {
        Set<Reason> refusals = EnumSet.noneOf(Reason.class);
        for (Plan plan : plans.values()) {
            if (plan instanceof Plan.Refuse) {
                refusals.add(plan.reason());
            }
        }
        return new Observation.RoundCompleted(pollIntervals.keySet(), pendingActions, refusals);
    }
}
