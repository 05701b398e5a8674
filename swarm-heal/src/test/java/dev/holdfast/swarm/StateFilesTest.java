package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateFilesTest {

    @Test
    void knownManagersAreReadBack(@TempDir Path directory) throws IOException {
        StateFolder store = StateFolder.in(directory.resolve("deeper"));
        assertThat(KnownManagers.read(store, KnownManagers.FILE)).isEqualTo(KnownManagers.NONE);
        KnownManagers written = new KnownManagers(
                "m1",
                new ClusterFacts("c", true, 4790, null, 0),
                List.of(
                        new Manager("m1", "host1", Swarms.endpoint(1), "", false),
                        new Manager("m2", "", null, "", false)));
        store.save(KnownManagers.FILE, written.content(Instant.EPOCH));
        store.save(KnownManagers.FILE, written.content(Instant.EPOCH));
        assertThat(KnownManagers.read(store, KnownManagers.FILE)).isEqualTo(written);
        try (var files = Files.list(directory.resolve("deeper"))) {
            assertThat(files).containsExactly(directory.resolve("deeper/" + KnownManagers.FILE));
        }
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

    @Test
    void aDamagedListIsAnErrorAndNoList(@TempDir Path directory) throws IOException {
        Path file = directory.resolve(KnownManagers.FILE);
        for (String text : List.of("", "{", "[]", "{\"nodeId\":\"m1\"}", "\u0000")) {
            Files.writeString(file, text);
            assertThatIOException()
                    .as(text)
                    .isThrownBy(() -> KnownManagers.read(StateFolder.in(directory), KnownManagers.FILE))
                    .withMessageContaining(file.toString());
        }
    }
}
