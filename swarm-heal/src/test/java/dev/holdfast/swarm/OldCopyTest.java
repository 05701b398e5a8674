package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.config.HealMode;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A manager that was restored from a backup, while the others are away. Its agent has seen the Swarm up to raft's index 500. */
class OldCopyTest {

    @TempDir
    private Path stateDir;

    private Rig leaderLost(long lastIndex) {
        Rig rig = new Rig(stateDir);
        rig.engine = () -> Swarms.hasLeader(2, 2, 500);
        rig.runSeconds(30);
        rig.master();
        rig.lastIndex = lastIndex;
        rig.engine = () -> Swarms.noLeader(2);
        return rig;
    }

    @ParameterizedTest
    @CsvSource({"300, copy-old, 0", "495, has-leader, 1", "700, has-leader, 1", "0, has-leader, 1"})
    void onlyACopyThatLacksMuchIsNotForced(long lastIndex, String reason, int forces) {
        Rig rig = leaderLost(lastIndex);
        rig.runSeconds(3600);
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo(reason);
        assertThat(rig.forced).hasSize(forces);
    }

    @Test
    void anOrderGivesUpWhatIsMissing() {
        Rig rig = leaderLost(300);
        rig.runSeconds(60);
        CompletableFuture<HealOutcome> ordered = rig.healer.order();
        rig.runSeconds(10);
        assertThat(ordered).isCompleted();
        assertThat(rig.forced).hasSize(1);
    }

    /** New services and secrets change no node, so only the log on disk shows them. */
    @Test
    void changesThatTouchNoNodeCountTooAlsoAfterARestart() {
        Rig rig = new Rig(stateDir);
        rig.engine = () -> Swarms.hasLeader(2, 2, 500);
        rig.lastIndex = 900;
        rig.runSeconds(30);
        rig.newHealer(HealMode.GUARDED);
        rig.master();
        rig.lastIndex = 600;
        rig.engine = () -> Swarms.noLeader(2);
        rig.runSeconds(3600);
        assertThat(rig.healer.status().plan().reasonLabel()).isEqualTo("copy-old");
        assertThat(rig.forced).isEmpty();
    }

    @Test
    void aBackupThatHasLedSinceIsNotOld() {
        Rig rig = leaderLost(300);
        rig.engine = () -> Swarms.hasLeader(2, 2, 290);
        rig.runSeconds(90);
        rig.engine = () -> Swarms.noLeader(2);
        rig.runSeconds(3600);
        assertThat(rig.forced).hasSize(1);
    }
}
