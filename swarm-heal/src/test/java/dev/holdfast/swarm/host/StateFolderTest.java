package dev.holdfast.swarm.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.core.world.Memory;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.loop.Rig;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a disk or a crash has changed is not taken for true. */
class StateFolderTest {

    private static final String FILE = Reconciler.MEMORY_FILE;

    @Test
    void theMemoryIsReadBack(@TempDir Path directory) throws IOException {
        Rig rig = new Rig(StateFolder.in(directory.resolve("deeper"))).run(60);
        Memory memory = rig.loop.world().memory();
        assertThat(memory.known().managers()).hasSize(2);
        assertThat(rig.restart().loop.world().memory()).isEqualTo(memory);
        assertThat(directory.resolve("deeper").toFile().list()).containsOnly(FILE, Journal.FILE, "reserve");
    }

    private static byte[] damaged(byte[] whole, Random random) {
        byte[] content = whole.clone();
        int at = random.nextInt(content.length);
        int length = 1 + random.nextInt(content.length - at);
        switch (random.nextInt(5)) {
            case 0 -> content[at] ^= (byte) (1 << random.nextInt(8));
            case 1 -> content[at] = (byte) (' ' + random.nextInt(95));
            case 2 -> Arrays.fill(content, at, at + length, (byte) 0);
            case 3 -> System.arraycopy(whole, 0, content, at, Math.min(length, whole.length - at));
            default -> content = Arrays.copyOf(content, at);
        }
        return content;
    }

    @Test
    void aDamagedMemoryIsNeverTakenForTrue() throws IOException {
        MemoryFiles folder = new MemoryFiles();
        Memory written = new Rig(folder).loop.world().memory();
        byte[] whole = folder.read(FILE);
        Random random = new Random(1);
        int refused = 0;
        for (int i = 0; i < 5000; i++) {
            folder.replace(FILE, damaged(whole, random));
            try {
                assertThat(folder.load(FILE, Memory.class)).isEqualTo(written);
            } catch (IOException e) {
                assertThat(e).hasMessage("memory.json is damaged: the checksum is wrong");
                refused++;
            }
        }
        assertThat(refused).isGreaterThan(4500);
    }

    /** An agent that waited for it, or that it took the memory of, would never start again. */
    @Test
    void whatIsNoFileOfOursIsNeitherWaitedForNorReadWhole(@TempDir Path directory) throws Exception {
        StateFolder store = StateFolder.in(directory);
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
