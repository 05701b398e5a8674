package dev.holdfast.agent.findings.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.InMemoryStateDirectory;
import dev.holdfast.swarm.core.NodeBuilder;
import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.quarantine.Baseline;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.quarantine.QuarantineState;
import dev.holdfast.swarm.core.quarantine.Situation;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.QuarantineTracking;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.loop.ReconcilerFixture;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests which {@link Finding}s, the problems that the status shows, result from a reconciliation round. */
class FindingsTest {
    private static final String HOST = "a";
    private static final int GRACE_PERIOD_SECONDS = 60;
    private static final int ROUND_SECONDS = 25;

    /** A refused force is excluded, because the finding about the missing leader already explains it. */
    @ParameterizedTest
    @EnumSource(value = Rules.class, names = "FORCE", mode = EnumSource.Mode.EXCLUDE)
    void reportsRefusalThatLastsLongerThanOneMinute(Rules rule) {
        Plan refusal = new Plan.Refuse(Reason.LIMIT_REACHED);
        WorldBuilder builder = new WorldBuilder();
        for (int seconds = 0; seconds < 4 * ROUND_SECONDS; seconds += ROUND_SECONDS) {
            Round round = Round.evaluate(builder.world(), Gate.ALL).withPlans(Map.of(rule, refusal));
            assertThat(Findings.of(round, HOST))
                    .filteredOn(finding -> finding.code() == FindingCode.REPAIR_BLOCKED)
                    .hasSize(seconds > GRACE_PERIOD_SECONDS ? 1 : 0);
            // Feeding the round back lets the agent remember since when the rule has refused.
            builder.apply(round.toObservation()).advanceClock(Duration.ofSeconds(ROUND_SECONDS));
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"WORKER", "INACTIVE"})
    void reportsNothingOnHostThatIsNotManager(SwarmState state) {
        Round round = new WorldBuilder()
                .withDocker(state)
                .becomeMaster()
                .runSeconds(GRACE_PERIOD_SECONDS + 30)
                .runRound();
        assertThat(Findings.of(round, HOST)).isEmpty();
    }

    @Test
    void namesDifferingSecretsOnlyInLog() {
        Situation situation = new Situation(
                Situation.Kind.DIVERGED,
                List.of("cube02"),
                List.of("secret api_key", "secret db_password", "service secret"),
                List.of(),
                Optional.empty());

        Finding finding = QuarantineFindings.of(worldIn(situation)).getFirst();

        assertThat(finding.text()).contains("differ in service secret and 2 secrets.");
        assertThat(finding.toString()).doesNotContain("api_key", "db_password");
        assertThat(situation.describe()).contains("api_key", "db_password");
    }

    /** A new leader lists a node as UNKNOWN until its first heartbeat. That is not a failure of the node. */
    @ParameterizedTest
    @CsvSource({"UNKNOWN, CHECK_PENDING", "DOWN, NODE_DOWN"})
    void distinguishesUnknownNodeFromDownNode(NodeState state, FindingCode expected) {
        SwarmNode worker = new NodeBuilder(2).state(state).build();
        WorldBuilder builder = new WorldBuilder()
                .withLeader(NodeBuilder.leader(1), worker)
                .stub(new Query.ListServices(), new ApiReply.Ok<>(new Workload(List.of(), List.of(), true)));
        assertThat(Findings.of(builder.runRound(), HOST))
                .extracting(Finding::code)
                // A single manager always gets this note.
                .filteredOn(code -> code != FindingCode.NO_FAULT_TOLERANCE)
                .startsWith(expected)
                .containsOnly(expected, FindingCode.CHECK_PENDING);
    }

    @ParameterizedTest
    @EnumSource(names = {"HAS_LEADER", "WORKER"})
    void reportsConfigurationWithWhichDockerWouldNotStart(SwarmState state) {
        DaemonInfo daemon = new DaemonInfo(Optional.empty(), List.of("bip is invalid"), Optional.empty());
        Round round = new WorldBuilder()
                .withDocker(state)
                .stub(new Query.InspectDaemon(), new ApiReply.Ok<>(daemon))
                .runSeconds(GRACE_PERIOD_SECONDS)
                .runRound();

        assertThat(Findings.of(round, HOST)).extracting(Finding::title).contains("Docker on a would not start again");
    }

    @Test
    void reportsQuarantineWhoseRecordIsUnreadable() {
        Situation situation =
                new Situation(Situation.Kind.RECORD_LOST, List.of("10.0.0.2"), List.of(), List.of(), Optional.empty());

        assertThat(QuarantineFindings.of(worldIn(situation)))
                .extracting(Finding::code)
                .containsExactly(FindingCode.QUARANTINE_STUCK);
    }

    @Test
    void reportsOnlyTheSizeOfASwarmThatIsTooLarge() {
        WorldBuilder builder = new WorldBuilder()
                .withLeader(NodeBuilder.leader(1))
                .stub(new Query.ListServices(), new ApiReply.Failed<>(ConnectionFault.SWARM_TOO_LARGE, "too large"));

        assertThat(ServiceFindings.of(builder.world(), HOST))
                .extracting(Finding::code)
                .containsExactly(FindingCode.SWARM_TOO_LARGE);
    }

    enum FailingPart {
        RULE,
        ADDRESS_POLICY,
        WORLD_UPDATE
    }

    /** Each case injects a null that makes one part of the loop throw. */
    @ParameterizedTest
    @EnumSource
    void reportsFindingsDespiteExceptionInOnePart(FailingPart part) {
        ReconcilerFixture fixture = new ReconcilerFixture(new InMemoryStateDirectory());
        fixture.onError = _ -> {};
        switch (part) {
            case RULE -> fixture.stubs.put("listDownLinks", _ -> Collections.singletonMap(1, null));
            case ADDRESS_POLICY ->
                fixture.reconciler.submit(new Observation.RoutersChanged(
                        "a",
                        List.of(new AddressReport.Router(
                                null,
                                AddressReport.Kind.CONFIGURED,
                                AddressReport.ElectionRole.HOLDER,
                                Optional.empty()))));
            case WORLD_UPDATE -> fixture.reconciler.submit(new Observation.ActionRecorded(null));
        }
        fixture.runSeconds(40).loseLeader().runSeconds(10);
        assertThat(Findings.of(fixture.reconciler.currentRound(), "a"))
                .extracting(Finding::code)
                .contains(FindingCode.SWARM_NO_LEADER);
    }

    private static World worldIn(Situation situation) {
        QuarantineState state =
                new QuarantineState(Quarantine.NONE, Map.of(), Optional.empty(), situation, Optional.empty());
        return new WorldBuilder()
                .apply(new Observation.QuarantineChanged(
                        new QuarantineTracking(state, Baseline.UNKNOWN, Quarantine.NONE, Optional.empty())))
                .world();
    }
}
