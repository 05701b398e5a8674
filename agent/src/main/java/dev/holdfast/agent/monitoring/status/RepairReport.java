package dev.holdfast.agent.monitoring.status;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.NodeHolds;
import dev.holdfast.swarm.core.recovery.RecoveryProgress;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.World;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The status of the routine repairs of self-healing, such as rejoining the Swarm or restarting Docker. It covers all
 * rules except the forced recovery, which is part of the {@link SwarmReport}.
 *
 * @param rules the current decision of each rule
 * @param holds why nodes should be paused or drained now, as this host sees it; empty unless it is a manager with a
 *     leader
 * @param recovery the progress of the quorum recovery that this host is performing, if any
 */
public record RepairReport(List<RuleStatus> rules, List<HoldStatus> holds, Optional<RecoveryProgress> recovery) {

    /**
     * A {@link Hold} on a node.
     *
     * @param node the node's host name
     * @param reason the reason of one of the {@link dev.holdfast.swarm.core.reason.HoldReason}s
     * @param availability {@code PAUSE} or {@code DRAIN}
     * @param secondsLeft the time until the hold ends even if its cause persists; empty if it has no deadline
     */
    public record HoldStatus(String node, Reason reason, Availability availability, Optional<Long> secondsLeft) {}

    /** The label of one of the {@link Rules}, and its current decision. */
    public record RuleStatus(String name, @JsonUnwrapped PlanReport decision) {}

    static RepairReport of(HealerStatus healing) {
        List<RuleStatus> rules = Stream.of(Rules.values())
                .filter(rule -> rule != Rules.FORCE)
                .map(rule -> new RuleStatus(
                        rule.label(), PlanReport.of(healing.round().plan(rule))))
                .toList();
        return new RepairReport(
                rules, holds(healing.round().world()), healing.round().recovery());
    }

    private static List<HoldStatus> holds(World world) {
        return world.nodes().stream()
                .flatMap(node -> NodeHolds.of(node, world).stream()
                        .map(hold -> new HoldStatus(
                                node.name(),
                                hold.reason().reason(),
                                hold.availability(),
                                hold.deadline()
                                        .map(deadline ->
                                                deadline.since(world.now()).toSeconds()))))
                .toList();
    }
}
