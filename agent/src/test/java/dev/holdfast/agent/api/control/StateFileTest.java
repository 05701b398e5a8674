package dev.holdfast.agent.api.control;

import static dev.holdfast.agent.Fixtures.readOrEmpty;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that {@link StateFile} writes each change in the background and retries after a failure. */
class StateFileTest {
    @TempDir
    private Path directory;

    private final AtomicReference<String> content = new AtomicReference<>("INSTANCE VI_1 INIT 100\n");

    @Test
    void rewritesFileAfterChange() {
        try (StateFile state = new StateFile(directory, content::get)) {
            await().until(() -> readOrEmpty(directory.resolve("state")).equals("INSTANCE VI_1 INIT 100\n"));
            content.set("INSTANCE VI_1 MASTER 100\n");
            state.markChanged();
            await().until(() -> readOrEmpty(directory.resolve("state")).equals("INSTANCE VI_1 MASTER 100\n"));
        }
    }

    @Test
    void writesPendingChangeOnClose() {
        StateFile state = new StateFile(directory, content::get);
        content.set("last\n");
        state.markChanged();
        state.close();
        assertThat(readOrEmpty(directory.resolve("state"))).isEqualTo("last\n");
    }

    @Test
    void retriesFailedWrite() throws Exception {
        // A non-empty directory in place of the file makes the write fail even for root, unlike permissions.
        Files.createDirectories(directory.resolve("state/in-the-way"));
        AtomicInteger attempts = new AtomicInteger();
        Supplier<String> counted = () -> {
            attempts.incrementAndGet();
            return content.get();
        };
        try (StateFile state = new StateFile(directory, counted, Duration.ofMillis(50))) {
            state.markChanged();
            await().until(() -> attempts.get() > 1);
            Files.delete(directory.resolve("state/in-the-way"));
            Files.delete(directory.resolve("state"));
            await().until(() -> Files.isRegularFile(directory.resolve("state")));
            assertThat(readOrEmpty(directory.resolve("state"))).isEqualTo("INSTANCE VI_1 INIT 100\n");
        }
    }
}
