package dev.holdfast.agent.monitoring.status;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.swarm.core.rules.Rules;
import java.util.List;
import java.util.stream.Stream;

/**
 * The status of the healer's routine repairs, such as rejoining the Swarm or restarting Docker. It covers all
 * rules except the forced new cluster, which is part of the {@link SwarmReport}.
 *
 * @param rules the current decision of each rule
 */
public record RepairReport(List<RuleStatus> rules) {

    /** The label of one of the {@link Rules}, and its current decision. */
    public record RuleStatus(String name, @JsonUnwrapped PlanReport decision) {}

    static RepairReport of(HealerStatus healer) {
        List<RuleStatus> rules = Stream.of(Rules.values())
                .filter(rule -> rule != Rules.FORCE)
                .map(rule -> new RuleStatus(
                        rule.label(), PlanReport.of(healer.round().plan(rule))))
                .toList();
        return new RepairReport(rules);
    }
}
