package dev.holdfast.agent.monitoring.status;

import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.force.ForceAttempts;
import dev.holdfast.swarm.core.force.ForceConditions;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The part of a {@link SwarmReport} about forced recovery.
 *
 * @param attempts the number of consecutive forced recoveries, which determines the backoff
 * @param conditions the preconditions of a forced recovery; listed only while this host is responsible for a leaderless
 *     Swarm
 * @param lastForce the latest forced recovery by Holdfast on this host, including those before a restart
 * @param forces the numbers of forced recoveries since the agent started, by result
 * @param witnesses the latest probe result of each witness
 */
public record ForceStatus(
        int attempts,
        List<ConditionStatus> conditions,
        Optional<LastForce> lastForce,

        Map<Result, Long> forces,
        List<WitnessStatus> witnesses) {

    /** A precondition of a forced recovery. If it does not hold, {@code objection} explains why. */
    public record ConditionStatus(boolean holds, String text, Optional<String> objection) {
        static ConditionStatus of(ForceConditions.Evaluation evaluation) {
            Optional<String> objection = evaluation.objection().map(Plan::explanation);
            return new ConditionStatus(objection.isEmpty(), evaluation.description(), objection);
        }
    }

    /** When a forced recovery ended, and with which result. */
    public record LastForce(Instant at, Result result) {}

    /**
     * A witness: a reference host, such as the gateway, whose response proves that this host is not isolated.
     *
     * @param address the probed address; empty if it could not be determined
     */
    public record WitnessStatus(String name, Optional<String> address, boolean answers) {
        static WitnessStatus of(Witness.ProbeResult probe) {
            return new WitnessStatus(
                    probe.witness().toString(),
                    probe.address().map(InetAddress::getHostAddress),
                    probe.outcome() == Witness.Outcome.ANSWERED);
        }
    }

    static ForceStatus of(HealerStatus healing, boolean includeConditions) {
        World world = healing.round().world();
        List<ForceConditions.Evaluation> conditions =
                includeConditions ? ForceConditions.evaluateAll(world) : List.of();
        Optional<LastForce> lastForce = world.history()
                .lastExecuted(Action.FORCE)
                .map(entry -> new LastForce(entry.endedAt().wall(), entry.result()));
        List<WitnessStatus> witnesses = world.config().heal().effectiveWitnesses().stream()
                .flatMap(witness -> world.result(new Query.ProbeWitness(witness)).stream())
                .map(WitnessStatus::of)
                .toList();
        return new ForceStatus(
                ForceAttempts.countConsecutive(world),
                conditions.stream().map(ConditionStatus::of).toList(),
                lastForce,
                healing.countResults(Action.FORCE),
                witnesses);
    }
}
