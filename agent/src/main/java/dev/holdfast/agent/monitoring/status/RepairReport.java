package dev.holdfast.agent.monitoring.status;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.rules.Rules;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The status of the healer's routine repairs, such as rejoining the Swarm or restarting Docker. It covers all
 * rules and actions except the forced new cluster, which is part of the {@link SwarmReport}.
 *
 * @param rules the current decision of each rule
 * @param resultsByAction how often each action, by label, has succeeded and failed since the agent started
 */
public record RepairReport(List<RuleStatus> rules, Map<String, Map<Result, Long>> resultsByAction) {

    /** The label of one of the {@link Rules}, and its current decision. */
    public record RuleStatus(String name, @JsonUnwrapped PlanReport decision) {}

    static RepairReport of(HealerStatus healer) {
        List<RuleStatus> rules = Stream.of(Rules.values())
                .filter(rule -> rule != Rules.FORCE)
                .map(rule -> new RuleStatus(
                        rule.label(), PlanReport.of(healer.round().plan(rule))))
                .toList();
        Map<String, Map<Result, Long>> results = Stream.of(Action.values())
                .filter(action -> action != Action.FORCE)
                .collect(Collectors.toMap(Action::label, healer::countResults));
        return new RepairReport(rules, results);
    }

    /** Returns whether the healer is leaving the Swarm in order to rejoin it, is joining it, or is waiting to do so. */
    boolean isRejoining() {
        return rules.stream()
                .filter(rule -> rule.name().equals(Rules.REJOIN.label()))
                .map(rule -> rule.decision().plan())
                .anyMatch(
                        kind -> kind.type() == PlanKind.Type.WAIT || kind.runs(Action.LEAVE) || kind.runs(Action.JOIN));
    }
}
