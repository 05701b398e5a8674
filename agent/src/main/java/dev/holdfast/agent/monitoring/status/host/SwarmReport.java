package dev.holdfast.agent.monitoring.status.host;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_ABSENT;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.agent.findings.Advice;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.force.ForceAttempts;
import dev.holdfast.swarm.core.force.ForceConditions;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.RecoveryProgress;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The state of the Swarm and of self-healing from one host's point of view, taken from the latest reconciliation round.
 * In JSON, the components of the unwrapped records are keys of this object.
 *
 * @param master whether the host is a VRRP MASTER, and so responsible for a quorum recovery
 * @param forcePlan the current decision on whether to force a new cluster
 * @param conditions the preconditions of a forced recovery; listed only while this host is responsible for a leaderless
 *     Swarm
 * @param attempts the number of consecutive forced recoveries, which determines the backoff
 * @param lastForce the latest forced recovery by Holdfast on this host, including those before a restart
 * @param witnesses the latest probe result of each witness
 * @param recovery the progress of this host's current or recent quorum recovery
 * @param quarantine present while this host keeps old managers away from the Swarm, or is joining their side
 * @param repairs the current decisions of all other rules, such as rejoining the Swarm or restarting Docker
 * @param refusals how often the reconciler has refused to act since the agent started, by the label of the reason
 * @param services the state of the services, if this host can assess it
 */
public record SwarmReport(
        @JsonUnwrapped LastPoll lastPoll,
        RecoveryPolicy policy,
        boolean master,
        @JsonUnwrapped PlanReport forcePlan,
        List<Condition> conditions,
        int attempts,
        Optional<LastForce> lastForce,
        List<WitnessProbe> witnesses,
        Optional<RecoveryProgress> recovery,
        @JsonInclude(NON_ABSENT) Optional<QuarantineReport> quarantine,
        List<Repair> repairs,
        Map<String, Long> refusals,
        @JsonInclude(NON_ABSENT) Optional<ServicesReport> services,
        @JsonUnwrapped SwarmMembership membership) {

    /** A view that is this old is stale. This is longer than an idle agent's interval between two polls of Docker. */
    private static final Duration STALE_AFTER = Duration.ofSeconds(12);

    /**
     * The reasons for refusing an automatic recovery that are not reported under the policy {@code manual}. They
     * concern the witness and the choice of the recovering manager, and an operator who starts the recovery with
     * {@code holdfast heal now} checks both.
     */
    private static final Set<Reason> REASONS_IRRELEVANT_TO_OPERATOR = Set.of(
            Reason.NO_WITNESS,
            Reason.WITNESS_IS_SELF,
            Reason.WITNESS_ON_OTHER_NETWORK,
            Reason.WITNESS_UNREACHABLE,
            Reason.BETTER_CANDIDATE,
            Reason.RECOVERY_DELEGATED,
            Reason.OTHER_MASTER);

    /**
     * The result of the latest poll of the local Docker daemon. All components are empty before the first poll.
     *
     * @param detail text that supplements the state, such as Docker's error message
     * @param fault why the connection to Docker failed, if it did
     * @param since when the state was first observed
     * @param observedAt when the poll returned
     */
    public record LastPoll(
            Optional<SwarmState> state,
            Optional<String> detail,
            Optional<ConnectionFault> fault,
            Optional<Instant> since,
            Optional<Instant> observedAt) {
        static LastPoll of(DockerState docker) {
            return new LastPoll(
                    docker.state(),
                    docker.snapshot().map(SwarmSnapshot::detail),
                    docker.snapshot().flatMap(SwarmSnapshot::connectionFault),
                    docker.lastPoll().map(poll -> poll.unchangedSince().wall()),
                    docker.lastPoll().map(poll -> poll.receivedAt().wall()));
        }
    }

    /** A precondition of a forced recovery. If it does not hold, {@code objection} explains why. */
    public record Condition(boolean holds, String text, Optional<String> objection) {
        static Condition of(ForceConditions.Evaluation evaluation) {
            Optional<String> objection = evaluation.objection().map(Plan::explanation);
            return new Condition(objection.isEmpty(), evaluation.description(), objection);
        }
    }

    /** When a forced recovery ended, and with which result. */
    public record LastForce(Instant at, Result result) {}

    /**
     * The probe of a witness: a reference host, such as the gateway, whose response proves that this host is not
     * isolated.
     *
     * @param address the probed address; empty if it could not be determined
     */
    public record WitnessProbe(String name, Optional<String> address, boolean answers) {
        static WitnessProbe of(Witness.ProbeResult probe) {
            return new WitnessProbe(
                    probe.witness().toString(),
                    probe.address().map(InetAddress::getHostAddress),
                    probe.outcome() == Witness.Outcome.ANSWERED);
        }
    }

    /** The label of one of the {@link Rules}, and its current decision. */
    public record Repair(String name, @JsonUnwrapped PlanReport decision) {}

    static SwarmReport of(HealerStatus healing) {
        Round round = healing.round();
        World world = round.world();
        Plan forcePlan = round.plan(Rules.FORCE);
        boolean responsibleForLostQuorum =
                world.docker().is(SwarmState.NO_LEADER) && forcePlan.reason() != Reason.NOT_MASTER;
        List<Condition> conditions = responsibleForLostQuorum
                ? ForceConditions.evaluateAll(world).stream().map(Condition::of).toList()
                : List.of();
        Optional<LastForce> lastForce = world.history()
                .lastExecuted(Action.FORCE)
                .map(entry -> new LastForce(entry.endedAt().wall(), entry.result()));
        List<WitnessProbe> witnesses = world.config().heal().effectiveWitnesses().stream()
                .flatMap(witness -> world.result(new Query.ProbeWitness(witness)).stream())
                .map(WitnessProbe::of)
                .toList();
        List<Repair> repairs = Stream.of(Rules.values())
                .filter(rule -> rule != Rules.FORCE)
                .map(rule -> new Repair(rule.label(), PlanReport.of(round.plan(rule))))
                .toList();
        Optional<ServicesReport> services = ServiceHealth.of(world).map(ServicesReport::of);
        // ServiceHealth is unknown without a leader, so report the services that the outage has affected instead.
        if (services.isEmpty() && responsibleForLostQuorum) {
            services = Optional.of(
                    ServicesReport.of(Outage.of(world, world.docker().leaderSeenAt())));
        }
        Map<Reason, Long> refusals = healing.refusals();
        return new SwarmReport(
                LastPoll.of(world.docker()),
                world.config().heal().policy(),
                world.responsibilities().isMaster(),
                PlanReport.of(forcePlan),
                conditions,
                ForceAttempts.countConsecutive(world),
                lastForce,
                witnesses,
                round.recovery(),
                QuarantineReport.of(world),
                repairs,
                refusals.keySet().stream().collect(Collectors.toMap(Reason::label, refusals::get)),
                services,
                SwarmMembership.of(world));
    }

    /**
     * Returns whether this host is responsible for a quorum recovery: as MASTER, or because a MASTER has delegated it.
     */
    public boolean isResponsible() {
        // A report lists the conditions of a forced recovery only while its host is in charge of a leaderless Swarm.
        // That is how a manager that is not MASTER shows that the recovery was delegated to it.
        boolean inChargeOfLostQuorum = !conditions.isEmpty();
        return master || inChargeOfLostQuorum;
    }

    /** Returns whether the latest poll found a manager, with or without a leader. */
    public boolean isManager() {
        return is(SwarmState.HAS_LEADER)
                || is(SwarmState.NO_LEADER)
                || is(SwarmState.ELECTING)
                || is(SwarmState.STARTING);
    }

    /** Returns whether Docker is in no Swarm, other than because Holdfast is making the node rejoin. */
    public boolean hasNoSwarm() {
        return is(SwarmState.INACTIVE)
                && repairs.stream()
                        .filter(repair -> repair.name().equals(Rules.REJOIN.label()))
                        .allMatch(repair -> repair.decision().isIdle());
    }

    /** Returns whether the latest poll found the given state. */
    public boolean is(SwarmState state) {
        return lastPoll.state().equals(Optional.of(state));
    }

    /**
     * Returns whether the next poll is overdue. When the Swarm loses its leader, Docker blocks each Swarm request for
     * up to 20 s ({@code swarmRequestTimeout} in Moby), so the last result may still name a leader that is gone.
     */
    public boolean isStale(Instant now) {
        return lastPoll.observedAt()
                .filter(time -> !now.isBefore(time.plus(STALE_AFTER)))
                .isPresent();
    }

    /**
     * Returns whether the decision on a forced recovery is still open, because the host is waiting for fresh data, or
     * for the Swarm to have had no leader for the time set in {@code swarm.heal.hold}.
     */
    public boolean isUndecided() {
        return forcePlan.hasReason(Reason.RECOVERY_DELAY)
                || forcePlan.hasReason(Reason.STALE_EVIDENCE)
                || forcePlan.hasReason(Reason.FENCE_CHECK_PENDING);
    }

    /**
     * Returns advice for the operator on why the reporting host is not forcing a new cluster, or empty if there is
     * none.
     *
     * <p>If the Swarm has no leader and the policy is {@code observe} or {@code manual}, the advice is about that
     * policy, for example to run {@code holdfast heal now}. The exception is an {@linkplain #reportsObstacle obstacle}
     * under {@code manual}, which the operator must deal with first. In that case and in all others, the advice is
     * about the reason in {@link #forcePlan}.
     */
    public Optional<String> remedy() {
        return reasonForAdvice().flatMap(Advice::forForce);
    }

    /** Returns the reason that {@link #remedy} is about. */
    public Optional<Reason> reasonForAdvice() {
        boolean manualRecoveryIsBlocked = policy == RecoveryPolicy.MANUAL && reportsObstacle();
        boolean adviseOnPolicy = is(SwarmState.NO_LEADER) && !manualRecoveryIsBlocked;
        Optional<Reason> policyReason = policy.reasonNotToForce().filter(_ -> adviseOnPolicy);
        return policyReason.or(forcePlan::reason);
    }

    /**
     * Returns whether the host refuses to force a new cluster for a reason that the operator needs to know. Under the
     * policy {@code manual}, that excludes the reasons that only block an automatic recovery.
     */
    public boolean reportsObstacle() {
        boolean irrelevantToOperator = policy == RecoveryPolicy.MANUAL
                && forcePlan
                        .reason()
                        .filter(REASONS_IRRELEVANT_TO_OPERATOR::contains)
                        .isPresent();
        return forcePlan.isRefusal() && !irrelevantToOperator;
    }
}
