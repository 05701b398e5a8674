package dev.holdfast.swarm.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.holdfast.swarm.InMemoryStateDirectory;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.loop.ReconcilerFixture;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that {@link StateDirectory} restores saved state and rejects corrupt files. A {@link ReconcilerFixture} runs
 * the reconciler against a fake Swarm to produce realistic state.
 */
class StateDirectoryTest {

    private static final String FILE = Reconciler.PERSISTENT_STATE_FILE;

    @Test
    void restoresStateAfterRestart(@TempDir Path directory) throws IOException {
        ReconcilerFixture fixture =
                new ReconcilerFixture(StateDirectory.in(directory.resolve("deeper"))).runSeconds(60);
        PersistentState state = fixture.reconciler.world().persistentState();
        assertThat(state.knownManagers().managers()).hasSize(2);
        assertThat(fixture.restart().reconciler.world().persistentState()).isEqualTo(state);
        assertThat(directory.resolve("deeper").toFile().list())
                .containsOnly(FILE, Journal.FILE, "baseline.json", "reserve");
    }

    /**
     * Returns a copy with a flipped bit, a replaced character, a zeroed range, an overwritten range or a missing
     * end.
     */
    private static byte[] corrupt(byte[] original, Random random) {
        byte[] content = original.clone();
        int offset = random.nextInt(content.length);
        int length = 1 + random.nextInt(content.length - offset);
        switch (random.nextInt(5)) {
            case 0 -> content[offset] ^= (byte) (1 << random.nextInt(8));
            case 1 -> content[offset] = (byte) (' ' + random.nextInt(95));
            case 2 -> Arrays.fill(content, offset, offset + length, (byte) 0);
            case 3 -> System.arraycopy(original, 0, content, offset, Math.min(length, original.length - offset));
            default -> content = Arrays.copyOf(content, offset);
        }
        return content;
    }

    @Test
    void neverLoadsCorruptedState() throws IOException {
        InMemoryStateDirectory stateDirectory = new InMemoryStateDirectory();
        PersistentState written =
                new ReconcilerFixture(stateDirectory).reconciler.world().persistentState();
        byte[] original = stateDirectory.read(FILE).orElseThrow();
        Random random = new Random(1);
        int rejected = 0;
        for (int i = 0; i < 5000; i++) {
            stateDirectory.replace(FILE, corrupt(original, random));
            try {
                assertThat(stateDirectory.load(FILE, PersistentState.class)).contains(written);
            } catch (IOException e) {
                assertThat(e).hasMessage("memory.json is corrupt: checksum mismatch");
                rejected++;
            }
        }
        // A few corruptions happen to leave the bytes unchanged, and those files load correctly.
        assertThat(rejected).isGreaterThan(4500);
    }

    /** Blocking on a FIFO or loading a huge file would prevent the agent from ever starting. */
    @Test
    void rejectsFifoAndOversizedFile(@TempDir Path directory) throws Exception {
        StateDirectory store = StateDirectory.in(directory);
        Path file = directory.resolve("file");
        assertThat(new ProcessBuilder("mkfifo", file.toString()).start().waitFor())
                .isZero();
        assertThatIOException().isThrownBy(() -> store.read("file")).withMessage(file + " is not a regular file");
        Files.delete(file);
        try (RandomAccessFile huge = new RandomAccessFile(file.toFile(), "rw")) {
            huge.setLength(1L << 40);
        }
        assertThatIOException().isThrownBy(() -> store.read("file")).withMessageContaining("has more than");
    }
}
