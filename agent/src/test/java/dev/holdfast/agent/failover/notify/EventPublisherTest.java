package dev.holdfast.agent.failover.notify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.agent.failover.notify.NotifyEvent.State;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the notify FIFO with a real named pipe: its format, overflow, and replacement by a reload. */
@Timeout(60)
class EventPublisherTest {
    private static final int CAPACITY = 8;
    /** More events than the pipe and the backlog can hold together. */
    private static final int OVERFLOW_COUNT = 30_000;

    @TempDir
    private Path tempDir;

    private Path fifo;
    private EventPublisher publisher;

    @BeforeEach
    void start() {
        fifo = tempDir.resolve("fifo");
        publisher = new EventPublisher(CAPACITY);
    }

    @AfterEach
    void closePublisher() {
        publisher.close();
    }

    @Test
    void createsPrivateFifoAndWritesKeepalivedFormat() throws IOException {
        publisher.writeTo(Optional.of(fifo));
        publisher.publish(new NotifyEvent("VI_1", State.BACKUP, 100));
        publisher.publish(new NotifyEvent("VI_1", State.MASTER, 90));
        publisher.publish(new NotifyEvent("VI_2", State.STOP, 255));
        await().until(() -> Files.exists(fifo));
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(fifo)))
                .isEqualTo("rw-------");
        try (BufferedReader reader = Files.newBufferedReader(fifo)) {
            assertThat(reader.readLine()).isEqualTo("INSTANCE \"VI_1\" BACKUP 100");
            assertThat(reader.readLine()).isEqualTo("INSTANCE \"VI_1\" MASTER 90");
            assertThat(reader.readLine()).isEqualTo("INSTANCE \"VI_2\" STOP 255");
        }
        assertThat(publisher.droppedEvents()).isZero();
    }

    @Test
    void reportsLostEventsAndDeliversLatestAfterOverflow() throws IOException {
        publisher.writeTo(Optional.of(fifo));
        await().until(() -> Files.exists(fifo));
        for (int i = 0; i < OVERFLOW_COUNT; i++) {
            publisher.publish(new NotifyEvent("VI_1", State.BACKUP, 1));
        }
        publisher.publish(new NotifyEvent("VI_1", State.MASTER, 2));
        long lines = 0;
        long lost = 0;
        try (BufferedReader reader = Files.newBufferedReader(fifo)) {
            for (String line = ""; !line.equals("INSTANCE \"VI_1\" MASTER 2"); line = reader.readLine()) {
                if (line.startsWith("LOST ")) {
                    lost += Long.parseLong(line.substring("LOST ".length()));
                } else if (!line.isEmpty()) {
                    lines++;
                }
            }
        }
        assertThat(lost).isPositive().isEqualTo(publisher.droppedEvents());
        assertThat(lines + lost).isEqualTo(OVERFLOW_COUNT);
    }

    @Test
    void dropsEventsInsteadOfOverwritingRegularFile() throws IOException {
        Files.writeString(fifo, "precious");
        publisher.writeTo(Optional.of(fifo));
        publisher.publish(new NotifyEvent("VI_1", State.MASTER, 100));
        await().until(() -> publisher.droppedEvents() == 1);
        assertThat(Files.readString(fifo)).isEqualTo("precious");
    }

    @Test
    void switchesFifoOnlyWhenPathChanges() throws IOException {
        publisher.writeTo(Optional.of(fifo));
        publisher.writeTo(Optional.of(fifo));
        publisher.publish(new NotifyEvent("VI_1", State.BACKUP, 1));
        Path other = tempDir.resolve("other");
        try (BufferedReader reader = Files.newBufferedReader(await().until(() -> fifo, Files::exists))) {
            assertThat(reader.readLine()).isEqualTo("INSTANCE \"VI_1\" BACKUP 1");
            publisher.writeTo(Optional.of(other));
            publisher.publish(new NotifyEvent("VI_1", State.MASTER, 2));
            // The old FIFO was closed without receiving the second event.
            assertThat(reader.readLine()).isNull();
        }
        try (BufferedReader reader = Files.newBufferedReader(await().until(() -> other, Files::exists))) {
            assertThat(reader.readLine()).isEqualTo("INSTANCE \"VI_1\" MASTER 2");
        }
    }
}
