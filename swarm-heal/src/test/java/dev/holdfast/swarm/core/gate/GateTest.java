package dev.holdfast.swarm.core.gate;

import static dev.holdfast.swarm.core.NodeBuilder.leader;
import static dev.holdfast.swarm.core.NodeBuilder.manager;
import static dev.holdfast.swarm.core.NodeBuilder.unreachable;
import static dev.holdfast.swarm.core.NodeBuilder.worker;
import static dev.holdfast.swarm.core.WorldBuilder.report;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.config.HealConfig.RejoinMode;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.gate.Gate.Check;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.StorageStatus;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests each check of the {@link Gate}. Every case starts on manager m1 of a healthy Swarm with three managers, and
 * sets up a situation in which exactly one check blocks the proposed action.
 *
 * <p>Host N has the node ID mN and the agent aN. {@code runSeconds} lets time pass with regular polls of Docker, and
 * {@code advanceClock} without them. Recording an action as {@code RUNNING} starts the <em>final check</em>, the
 * stricter pass through the gate right before execution.
 */
class GateTest {

    /** The window of the rate limit, in which {@link #REMOVE} may run three times. */
    private static final int RATE_LIMIT_SECONDS = 3600;

    /** The delay after the first failure of {@link #REMOVE}. */
    private static final int FAILURE_BACKOFF_SECONDS = 30;

    /** The delay after a canceled attempt. */
    private static final int CANCEL_BACKOFF_SECONDS = 10;

    /** An agent counts as absent after this time without a report. */
    private static final int PEER_TIMEOUT_SECONDS = 5;

    private static final Plan.Act RESTART = act(new Operation.RestartDocker(Set.of(), List.of(), Optional.empty()));
    private static final Plan.Act DEMOTE = act(new Operation.Demote("m3"));
    private static final Plan.Act REMOVE = act(new Operation.Remove("m9"));
    private static final Query.Consent CONSENT_QUERY = new Query.RequestReadmission(
            new OwnNode(
                    "m1",
                    Optional.empty(),
                    Optional.empty(),
                    Endpoint.SWARM_PORT,
                    /* manager= */ true,
                    /* epoch= */ 0,
                    Availability.ACTIVE),
            List.of("a2"),
            List.of());

    /**
     * A situation in which {@code check} blocks the proposal.
     *
     * @param expected the kind and reason of the resulting plan, as they appear in the log
     */
    record Row(String name, Check check, FixedRule rule, String expected, UnaryOperator<WorldBuilder> setup) {
        @Override
        public String toString() {
            return check + ": " + name;
        }
    }

    /** A rule that always proposes the same action. */
    record FixedRule(Plan.Act proposal, Duration grace, Optional<Query.Consent> consent) implements Rule {
        FixedRule withGracePeriod(Duration period) {
            return new FixedRule(proposal, period, consent);
        }

        FixedRule withConsentQuery(Query.Consent query) {
            return new FixedRule(proposal, grace, Optional.of(query));
        }

        @Override
        public Plan decide(World world) {
            return proposal;
        }

        @Override
        public Duration gracePeriod(Plan.Act act, World world) {
            return grace;
        }

        @Override
        public Optional<Query.Consent> consentQuery(Plan.Act act, World world) {
            return consent;
        }
    }

    /** Returns a rule that has no grace period and needs no peer's consent. */
    private static FixedRule proposing(Plan.Act proposal) {
        return new FixedRule(proposal, Duration.ZERO, Optional.empty());
    }

    /** Wraps the operation in a proposal. Its reason shows up in the expected plan of the {@code POLICY} case. */
    private static Plan.Act act(Operation operation) {
        return new Plan.Act(operation, Reason.OVERLAY_PARTITIONED, RequiredPolicy.AT_LEAST_MANUAL);
    }

    private static WorldBuilder healthy() {
        return new WorldBuilder()
                .withLeader(leader(1), manager(2), manager(3))
                .stub(
                        new Query.ListServices(),
                        new ApiReply.Ok<>(new Workload(List.of(), List.of(), /* includesEndedTasks= */ true)))
                .receiveReports(report(2, SwarmState.HAS_LEADER))
                .receiveReports(report(3, SwarmState.HAS_LEADER))
                .runSeconds(1);
    }

    /** Sets up the executor's final check of a restart, in which m3's agent has replied with the given report. */
    private static WorldBuilder atFinalCheck(WorldBuilder builder, Optional<Heartbeat> reportOfM3) {
        return builder.recordAction(RESTART, Result.RUNNING)
                .stub(new Query.GetPeerReport("a2"), Optional.of(report(2, SwarmState.HAS_LEADER)))
                .stub(new Query.GetPeerReport("a3"), reportOfM3);
    }

    static Stream<Row> rows() {
        return Stream.of(preconditionCases(), freshnessCases(), quorumCases(), dataAndCoordinationCases())
                .flatMap(cases -> cases);
    }

    private static Stream<Row> preconditionCases() {
        return Stream.of(
                new Row(
                        "waits during the grace period",
                        Check.GRACE,
                        proposing(REMOVE).withGracePeriod(Duration.ofMinutes(1)),
                        "wait grace",
                        builder -> builder),
                new Row(
                        "refuses to rejoin when rejoining is disabled",
                        Check.SWITCH,
                        proposing(act(new Operation.AbortJoin())),
                        "refuse rejoin-disabled",
                        builder -> builder.withRejoinMode(RejoinMode.OFF)),
                new Row(
                        "counts attempts from before an agent restart",
                        Check.LIMIT,
                        proposing(REMOVE),
                        "refuse limit-reached",
                        builder -> builder.recordAction(REMOVE, Result.SUCCESS)
                                .recordAction(REMOVE, Result.UNKNOWN)
                                .recordAction(REMOVE, Result.FAILURE)
                                .restartAgent()
                                .runSeconds(RATE_LIMIT_SECONDS - 1)),
                new Row(
                        "doubles the backoff after the second failure",
                        Check.LIMIT,
                        proposing(REMOVE),
                        "wait backoff",
                        builder -> builder.recordAction(REMOVE, Result.FAILURE)
                                .recordAction(REMOVE, Result.FAILURE)
                                .runSeconds(2 * FAILURE_BACKOFF_SECONDS - 1)),
                new Row(
                        "backs off after a cancellation",
                        Check.LIMIT,
                        proposing(REMOVE),
                        "wait backoff",
                        builder ->
                                builder.recordAction(REMOVE, Result.CANCELED).runSeconds(CANCEL_BACKOFF_SECONDS - 1)),
                new Row(
                        "refuses when the journal is not writable",
                        Check.JOURNAL,
                        proposing(REMOVE),
                        "refuse state-not-saved",
                        builder -> builder.stub(
                                new Query.CheckStorage(), new StorageStatus(StorageStatus.State.UNUSABLE, ""))));
    }

    private static Stream<Row> freshnessCases() {
        return Stream.of(
                new Row(
                        "waits while Docker hangs",
                        Check.FRESH,
                        proposing(REMOVE),
                        "wait stale-evidence",
                        builder -> builder.advanceClock(SwarmSnapshot.MAX_AGE.multipliedBy(2))),
                new Row(
                        "waits for a poll newer than the last action",
                        Check.FRESH,
                        proposing(REMOVE),
                        "wait stale-evidence",
                        builder -> builder.advanceClock(Duration.ofMillis(1)).recordAction(DEMOTE, Result.SUCCESS)),
                new Row(
                        "waits when the final check was slow",
                        Check.FRESH,
                        proposing(REMOVE),
                        "wait stale-evidence",
                        builder -> builder.recordAction(REMOVE, Result.RUNNING)
                                .advanceClock(Gate.FINAL_CHECK_MAX_AGE.plusSeconds(1))),
                new Row(
                        "waits after a suspend",
                        Check.FRESH,
                        proposing(REMOVE),
                        "wait stale-evidence",
                        GateTest::suspendForOneMinute));
    }

    /** Advances only the wall clock, because the monotonic clock stops during a suspend. */
    private static WorldBuilder suspendForOneMinute(WorldBuilder builder) {
        Timestamp now = builder.world().now();
        Timestamp afterSuspend = new Timestamp(now.nanos(), now.wall().plusSeconds(60));
        return builder.apply(new Observation.Tick(afterSuspend, builder.world().peers()));
    }

    private static Stream<Row> quorumCases() {
        return Stream.of(
                new Row(
                        "refuses a restart when one of three managers is down",
                        Check.QUORUM,
                        proposing(RESTART),
                        "refuse would-lose-quorum",
                        builder -> builder.withLeader(leader(1), manager(2), unreachable(3))),
                new Row(
                        "refuses a restart with only two managers",
                        Check.QUORUM,
                        proposing(RESTART),
                        "refuse would-lose-quorum",
                        builder -> builder.withLeader(leader(1), manager(2))),
                new Row(
                        "refuses a restart when a peer reports its Docker down before the leader notices",
                        Check.QUORUM,
                        proposing(RESTART),
                        "refuse would-lose-quorum",
                        builder -> builder.receiveReports(report(3, SwarmState.DOCKER_DOWN))),
                new Row(
                        "refuses a restart when a peer has stopped reporting",
                        Check.QUORUM,
                        proposing(RESTART),
                        "refuse would-lose-quorum",
                        builder -> builder.stopReports("a3").runSeconds(PEER_TIMEOUT_SECONDS + 1)),
                new Row(
                        "refuses a restart when a peer misses the final check",
                        Check.QUORUM,
                        proposing(RESTART),
                        "refuse would-lose-quorum",
                        builder -> atFinalCheck(builder, Optional.empty())),
                new Row(
                        "refuses to demote a manager that the quorum needs",
                        Check.QUORUM,
                        proposing(DEMOTE),
                        "refuse would-lose-quorum",
                        builder -> builder.withLeader(leader(1), unreachable(2), manager(3))),
                new Row(
                        "refuses to demote during an election",
                        Check.QUORUM,
                        proposing(DEMOTE),
                        "refuse no-leader",
                        builder -> builder.withDocker(SwarmState.ELECTING)));
    }

    private static Stream<Row> dataAndCoordinationCases() {
        return Stream.of(
                new Row(
                        "refuses a restart when the services cannot be listed",
                        Check.DATA,
                        proposing(RESTART),
                        "refuse data-unknown",
                        builder -> builder.withLeader(leader(1), worker(2))
                                .stub(new Query.ListServices(), new ApiReply.Refused<>(500, "internal server error"))
                                .runSeconds(1)),
                new Row(
                        "refuses a repair in a Swarm that is too large",
                        Check.SWITCH,
                        proposing(REMOVE),
                        "refuse swarm-too-large",
                        builder -> builder.stub(
                                        new Query.ListServices(),
                                        new ApiReply.Failed<>(ConnectionFault.SWARM_TOO_LARGE, ""))
                                .runSeconds(16)),
                new Row(
                        "waits while another manager restarts",
                        Check.TURN,
                        proposing(RESTART),
                        "wait other-host-acting",
                        builder -> builder.receiveReports(report(3, SwarmState.HAS_LEADER, Action.RESTART_DOCKER))),
                new Row(
                        "waits when the final check reveals a simultaneous restart",
                        Check.TURN,
                        proposing(RESTART),
                        "wait other-host-acting",
                        builder -> atFinalCheck(
                                builder, Optional.of(report(3, SwarmState.HAS_LEADER, Action.RESTART_DOCKER)))),
                new Row(
                        "only reports the action under the observe policy",
                        Check.POLICY,
                        proposing(REMOVE),
                        "would-remove overlay-partitioned",
                        builder -> builder.withPolicy(RecoveryPolicy.OBSERVE)),
                new Row(
                        "refuses when a peer withholds consent",
                        Check.CONSENT,
                        proposing(REMOVE).withConsentQuery(CONSENT_QUERY),
                        "refuse rejoin-rejected",
                        builder -> builder.stub(CONSENT_QUERY, Optional.of(new Plan.Refuse(Reason.REJOIN_REJECTED)))));
    }

    @ParameterizedTest
    @MethodSource("rows")
    void blocksProposalOnlyWhileCheckIsEnabled(Row row) {
        World world = row.setup().apply(healthy()).world();
        Plan plan = Gate.ALL.decide(row.rule(), world);
        assertThat(plan.kind() + " " + plan.reasonLabel()).isEqualTo(row.expected());

        Gate withoutCheck = new Gate(
                Stream.of(Check.values()).filter(check -> check != row.check()).toList());
        assertThat(withoutCheck.decide(row.rule(), world)).isEqualTo(row.rule().proposal());
    }

    @Test
    void coversEveryCheck() {
        assertThat(rows().map(Row::check)).contains(Check.values());
    }

    @ParameterizedTest
    @CsvSource(textBlock = """
            ANY,             OBSERVE, remove
            ANY,             MANUAL,  remove
            ANY,             GUARDED, remove
            AT_LEAST_MANUAL, OBSERVE, would-remove
            AT_LEAST_MANUAL, MANUAL,  remove
            AT_LEAST_MANUAL, GUARDED, remove
            GUARDED,         OBSERVE, would-remove
            GUARDED,         MANUAL,  would-remove
            GUARDED,         GUARDED, remove
            """)
    void enforcesPolicyThatProposalRequires(RequiredPolicy required, RecoveryPolicy policy, String expected) {
        Plan.Act proposal = new Plan.Act(REMOVE.operation(), REMOVE.reason(), required);
        World world = healthy().withPolicy(policy).world();

        assertThat(Gate.ALL.decide(proposing(proposal), world).kind()).isEqualTo(expected);
    }

    @Test
    void appliesRateLimitPerNode() {
        World world = withRemoveLimitReached().world();
        Plan.Act removeOtherNode = act(new Operation.Remove("m8"));

        assertThat(Gate.ALL.decide(proposing(removeOtherNode), world)).isEqualTo(removeOtherNode);
    }

    @Test
    void liftsRateLimitAfterOneHour() {
        World world = withRemoveLimitReached().runSeconds(RATE_LIMIT_SECONDS).world();
        assertThat(Gate.ALL.decide(proposing(REMOVE), world)).isEqualTo(REMOVE);
    }

    private static WorldBuilder withRemoveLimitReached() {
        return healthy()
                .recordAction(REMOVE, Result.SUCCESS)
                .recordAction(REMOVE, Result.SUCCESS)
                .recordAction(REMOVE, Result.SUCCESS);
    }

    @ParameterizedTest
    @CsvSource({"a3, true", "worker, false"})
    void refusesNewClusterActionWhileManagersReportIsUnreadable(String agent, boolean refused) {
        World world = healthy()
                .receiveReports(Heartbeat.notUnderstood(agent))
                .runSeconds(1)
                .world();

        Plan plan = new Gate(List.of(Check.TURN), Rule::decide).decide(proposing(DEMOTE), world);

        assertThat(plan).isEqualTo(refused ? new Plan.Refuse(Reason.AGENT_INCOMPATIBLE, agent) : DEMOTE);
    }
}
