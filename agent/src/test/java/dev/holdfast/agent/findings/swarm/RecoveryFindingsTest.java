package dev.holdfast.agent.findings.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Overlay;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.rules.RecoveryFixture;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the findings about a forced recovery that is under way, is incomplete or has failed. */
class RecoveryFindingsTest {
    private final RecoveryFixture host = new RecoveryFixture();

    @ParameterizedTest
    @ValueSource(strings = {"first", "forced"})
    void reportsNoBlockedRepairAfterInterruptedForce(String name) {
        host.recordForce(Result.UNKNOWN, Duration.ZERO).builder.restartAgent();
        host.gossipName = name;

        host.withReachableManagers(3).runSeconds(200);
        assertThat(findingCodes(host)).doesNotContain(FindingCode.REPAIR_BLOCKED);
    }

    @Test
    void asksForRestartIfNothingShowsWhetherTheForceHappened() {
        host.recordForce(Result.UNKNOWN, Duration.ZERO).builder.restartAgent();
        host.builder.stub(new Query.InspectOverlay(), new ApiReply.Ok<>(new Overlay(Set.of(), Set.of())));

        host.withReachableManagers(3).runSeconds(200);
        assertThat(findingCodes(host)).contains(FindingCode.RECOVERY_INCOMPLETE);
        assertThat(findingCodes(host.restartDaemon().runSeconds(10))).doesNotContain(FindingCode.RECOVERY_INCOMPLETE);
    }

    @Test
    void reportsNoPendingRestartAfterFullRecovery() {
        assertThat(findingCodes(host.force().runSeconds(120)))
                .doesNotContain(FindingCode.RESTART_PENDING, FindingCode.REPAIR_BLOCKED);
    }

    @Test
    void reportsARestartThatIsLeftToTheOperatorUntilItIsDone() {
        RecoveryFixture withoutRestartCommand =
                new RecoveryFixture(List.of()).force().runSeconds(70);
        assertThat(findingCodes(withoutRestartCommand)).contains(FindingCode.RECOVERY_INCOMPLETE);
        // The warning must outlast both the return of the managers and the recovery itself.
        withoutRestartCommand.moveTaskToReturnedManager();
        withoutRestartCommand.builder.advanceClock(Duration.ofDays(3));
        assertThat(findingCodes(withoutRestartCommand.runSeconds(60))).contains(FindingCode.RESTART_PENDING);
        assertThat(findingCodes(withoutRestartCommand.restartDaemon().runSeconds(30)))
                .doesNotContain(FindingCode.RESTART_PENDING);
    }

    @Test
    void reportsRecoveryAsIncompleteIfTheRestartIsLeftToTheOperator() {
        assertRecovery(new RecoveryFixture(List.of()).force().runSeconds(70), FindingCode.RECOVERY_INCOMPLETE);
    }

    @Test
    void reportsRecoveryAsIncompleteOnceAStepKeepsFailing() {
        host.force().actionResult = Result.FAILURE;

        assertRecovery(host.runSeconds(5), FindingCode.RECOVERY_IN_PROGRESS);
        assertRecovery(host.runSeconds(15), FindingCode.RECOVERY_INCOMPLETE);
    }

    @Test
    void reportsRecoveryAsIncompleteIfDockerElectsNoLeaderForThreeMinutes() {
        host.recordForce(Result.SUCCESS, Duration.ofSeconds(9)).builder.withDocker(SwarmState.NO_LEADER);

        assertRecovery(host.runSeconds(10), FindingCode.RECOVERY_IN_PROGRESS);
        assertRecovery(host.runSeconds(180), FindingCode.RECOVERY_INCOMPLETE);
    }

    @Test
    void reportsFailedRecovery() {
        assertRecovery(
                host.recordForce(Result.FAILURE, Duration.ofSeconds(9)).runSeconds(1), FindingCode.RECOVERY_FAILED);
    }

    /** Asserts that the recovery is described by exactly one finding. */
    private static void assertRecovery(RecoveryFixture host, FindingCode expected) {
        List<FindingCode> aboutRecovery =
                List.of(FindingCode.RECOVERY_IN_PROGRESS, FindingCode.RECOVERY_INCOMPLETE, FindingCode.RECOVERY_FAILED);
        assertThat(findingCodes(host)).filteredOn(aboutRecovery::contains).containsExactly(expected);
    }

    private static List<FindingCode> findingCodes(RecoveryFixture host) {
        return Findings.of(host.builder.runRound(), "m1").stream()
                .map(Finding::code)
                .toList();
    }
}
