package dev.holdfast.swarm.sense;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.GoldenFiles;
import dev.holdfast.swarm.SampleFactory;
import dev.holdfast.swarm.api.JoinTokens;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.quarantine.Baseline;
import dev.holdfast.swarm.core.quarantine.ManagerReport;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.loop.Reconciler;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Freezes the format of self-healing's state files, other than the journal, with {@link GoldenFiles}. */
class StateFileFormatTest {
    @Test
    void keepsFormatOfPersistentState() throws IOException {
        GoldenFiles.assertFormatUnchanged(Reconciler.PERSISTENT_STATE_FILE, PersistentState.class);
    }

    @Test
    void keepsFormatOfAbsentValues() throws IOException {
        GoldenFiles.assertSavesAndLoads("memory-initial.json", PersistentState.INITIAL);
    }

    @Test
    void opensPersistentStateOfEarlierRelease() throws IOException {
        PersistentState state = GoldenFiles.stateDirectory()
                .load("memory-0.9.0.json", PersistentState.class)
                .orElseThrow();

        assertThat(state.knownVolumes()).isEmpty();
        assertThat(state)
                .usingRecursiveComparison()
                .ignoringFields("knownVolumes")
                .isEqualTo(new SampleFactory().create(PersistentState.class));
    }

    @Test
    void keepsFormatOfQuarantine() throws IOException {
        GoldenFiles.assertFormatUnchanged("quarantine.json", Quarantine.class);
        GoldenFiles.assertFormatUnchanged("baseline.json", Baseline.class);
    }

    @Test
    void opensQuarantineWithoutForcerEndpoint() throws IOException {
        Quarantine quarantine = GoldenFiles.stateDirectory()
                .load("quarantine-without-forcer-endpoint.json", Quarantine.class)
                .orElseThrow();

        assertThat(quarantine.forks().getFirst().forcerEndpoint()).isEmpty();
        assertThat(quarantine)
                .usingRecursiveComparison()
                .ignoringFields("forks.forcerEndpoint")
                .isEqualTo(new SampleFactory().create(Quarantine.class));
    }

    /** The report is no file, but agents of different versions exchange it in the same encoding. */
    @Test
    void keepsFormatOfManagerReport() throws IOException {
        GoldenFiles.assertFormatUnchanged("manager-report.json", ManagerReport.class);
    }

    @Test
    void keepsFormatOfJoinTokens() throws IOException {
        GoldenFiles.assertFormatUnchanged(SavedJoinTokens.FILE, JoinTokens.class);
    }

    @Test
    void keepsSecretsAndMonotonicTimeOutOfPersistentState() {
        SampleFactory samples = new SampleFactory();
        samples.create(PersistentState.class);
        assertThat(samples.usedTypes()).doesNotContain(Secret.class, Timestamp.class);
    }
}
