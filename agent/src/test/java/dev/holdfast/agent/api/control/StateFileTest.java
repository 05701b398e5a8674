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
    private Path folder;

    private final AtomicReference<String> content = new AtomicReference<>("INSTANCE VI_1 INIT 100\n");

    @Test
    void rewritesFileAfterChange() {
        try (StateFile state = new StateFile(folder, content::get)) {
            await().until(() -> readOrEmpty(folder.resolve("state")).equals("INSTANCE VI_1 INIT 100\n"));
            content.set("INSTANCE VI_1 MASTER 100\n");
            state.markChanged();
            await().until(() -> readOrEmpty(folder.resolve("state")).equals("INSTANCE VI_1 MASTER 100\n"));
        }
    }

    @Test
    void writesPendingChangeOnClose() {
        StateFile state = new StateFile(folder, content::get);
        content.set("last\n");
        state.markChanged();
        state.close();
        assertThat(readOrEmpty(folder.resolve("state"))).isEqualTo("last\n");
    }

    @Test
    void retriesFailedWrite() throws Exception {
        // A non-empty directory in place of the file makes the write fail even for root, unlike permissions.
        Files.createDirectories(folder.resolve("state/in-the-way"));
        AtomicInteger attempts = new AtomicInteger();
        Supplier<String> counted = () -> {
            attempts.incrementAndGet();
            return content.get();
        };
        try (StateFile state = new StateFile(folder, counted, Duration.ofMillis(50))) {
            state.markChanged();
            await().until(() -> attempts.get() > 1);
            Files.delete(folder.resolve("state/in-the-way"));
            Files.delete(folder.resolve("state"));
            await().until(() -> Files.isRegularFile(folder.resolve("state")));
            assertThat(readOrEmpty(folder.resolve("state"))).isEqualTo("INSTANCE VI_1 INIT 100\n");
        }
    }
}
