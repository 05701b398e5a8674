package dev.holdfast.swarm.journal;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ForceAttemptsTest {

    @Test
    void attemptsInARowEndWhereTheCooldownFits() {
        ForceAttempts attempts = ForceAttempts.NONE;
        for (long at : new long[] {0, 700, 900, 1000}) {
            attempts = attempts.with(new ForceAttempts.Call(at, ForceResult.FAILURE, 0));
        }
        assertThat(attempts.inARow(1100, 600)).isEqualTo(3);
        assertThat(attempts.inARow(1599, 600)).isEqualTo(3);
        assertThat(attempts.inARow(1600, 600)).isZero();
        assertThat(attempts.inARow(1100, 800)).isEqualTo(4);
        assertThat(attempts.failuresInARow()).isEqualTo(4);
        assertThat(attempts.with(new ForceAttempts.Call(1050, ForceResult.SUCCESS, 0))
                        .failuresInARow())
                .isZero();
    }
}
