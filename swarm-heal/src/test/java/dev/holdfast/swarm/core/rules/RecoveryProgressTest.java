package dev.holdfast.swarm.core.rules;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.recovery.Recovery.Phase;
import dev.holdfast.swarm.core.recovery.RecoveryProgress;
import dev.holdfast.swarm.core.recovery.RecoveryProgress.State;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests how a recovery is described to the operator. */
class RecoveryProgressTest {
    private RecoveryFixture host = new RecoveryFixture();

    @Test
    void isAbsentWithoutARecovery() {
        assertThat(host.builder.runRound().recovery()).isEmpty();
    }

    @Test
    void passesThroughThePhasesInOrder() {
        host.force();

        List<RecoveryProgress> seen = Stream.generate(() -> {
                    RecoveryProgress current = progress();
                    host.runSeconds(1);
                    return current;
                })
                .limit(120)
                .toList();

        assertThat(seen).extracting(RecoveryProgress::state).containsOnly(State.NORMAL);
        assertThat(seen)
                .extracting(RecoveryProgress::phase)
                .isSorted()
                .containsOnly(Phase.HOLD, Phase.SNAPSHOT, Phase.RESTART, Phase.ACTIVATE, Phase.DONE);
        assertThat(seen.getLast().skipped()).isEmpty();
    }

    @Test
    void isCompleteWithoutTheRestartIfThatWouldCostTheQuorum() {
        host.force().withReachableManagers(2).runSeconds(120);

        assertThat(progress())
                .isEqualTo(new RecoveryProgress(
                        Phase.DONE,
                        State.NORMAL,
                        Optional.empty(),
                        List.of(Phase.HOLD, Phase.SNAPSHOT, Phase.RESTART)));
    }

    @Test
    void isBlockedIfTheRestartIsLeftToTheOperator() {
        host = new RecoveryFixture(List.of()).force().runSeconds(70);

        assertProgress(Phase.RESTART, State.BLOCKED);
        assertThat(progress().detail().orElseThrow()).endsWith("(no command is set in swarm.heal.restart-docker)");
    }

    @Test
    void isBlockedOnceAStepKeepsFailing() {
        host.force().actionResult = Result.FAILURE;

        host.runSeconds(5);
        assertProgress(Phase.HOLD, State.NORMAL);

        host.runSeconds(15);
        assertProgress(Phase.HOLD, State.BLOCKED);
    }

    @Test
    void isBlockedIfDockerElectsNoLeaderForThreeMinutes() {
        host.recordForce(Result.SUCCESS, Duration.ofSeconds(9)).builder.withDocker(SwarmState.NO_LEADER);

        host.runSeconds(10);
        assertProgress(Phase.FORCE, State.NORMAL);

        host.runSeconds(180);
        assertProgress(Phase.FORCE, State.BLOCKED);
        assertThat(progress().detail())
                .contains("there has been no progress for 3 minutes, and Docker reports no leader");
    }

    @Test
    void hasFailedUntilThereIsALeaderAgain() {
        host.recordForce(Result.FAILURE, Duration.ofSeconds(9)).runSeconds(1);

        assertProgress(Phase.FORCE, State.FAILED);
        assertThat(progress().hasForced()).isFalse();
        assertThat(host.withReachableManagers(3)
                        .runSeconds(20)
                        .builder
                        .runRound()
                        .recovery())
                .isEmpty();
    }

    private RecoveryProgress progress() {
        return host.builder.runRound().recovery().orElseThrow();
    }

    private void assertProgress(Phase phase, State state) {
        assertThat(progress())
                .extracting(RecoveryProgress::phase, RecoveryProgress::state)
                .containsExactly(phase, state);
    }
}
