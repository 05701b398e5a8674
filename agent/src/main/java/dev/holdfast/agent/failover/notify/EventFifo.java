package dev.holdfast.agent.failover.notify;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes each event as a line to a FIFO, in keepalived's format: {@code INSTANCE "VI_1" MASTER 100}. No reader is
 * required: the kernel's pipe (64 KiB) and an {@link EventBacklog} buffer the lines. {@code LOST 3} marks three dropped
 * lines.
 */
final class EventFifo implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(EventFifo.class);
    private static final Duration FLUSH_TIMEOUT = Duration.ofMillis(200);

    private final Path path;
    private final EventBacklog backlog;
    private final Thread writer;

    /** Starts writing. If the FIFO can't be used, logs an error and counts the events as lost. */
    EventFifo(Path path, EventBacklog backlog, Runnable onDrop) {
        this.path = path;
        this.backlog = backlog;
        // Use a platform thread: a write to a full pipe would block a carrier that virtual threads share.
        this.writer = Thread.ofPlatform().daemon().name("notify-fifo").start(() -> writeEvents(onDrop));
    }

    Path path() {
        return path;
    }

    EventBacklog backlog() {
        return backlog;
    }

    /** Waits briefly for pending events to be written, then stops. */
    @Override
    public void close() {
        backlog.close();
        try {
            if (!writer.join(FLUSH_TIMEOUT)) {
                writer.interrupt();
            }
        } catch (InterruptedException e) {
            writer.interrupt();
            Thread.currentThread().interrupt();
        }
    }

    private void writeEvents(Runnable onDrop) {
        try (FileChannel fifo = open(path)) {
            for (Optional<EventBacklog.Entry> entry = backlog.take(); entry.isPresent(); entry = backlog.take()) {
                // The lines are shorter than PIPE_BUF, so the kernel writes them atomically.
                ByteBuffer lines = ByteBuffer.wrap(format(entry.get()).getBytes(StandardCharsets.UTF_8));
                while (lines.hasRemaining()) {
                    fifo.write(lines);
                }
            }
        } catch (InterruptedException e) {
            // close() has stopped this thread.
        } catch (IOException e) {
            // close() interrupts a blocked write, which then fails with an IOException.
            if (Thread.interrupted()) {
                return;
            }
            LOG.error("Cannot use the notify FIFO {}: {}", path, e.toString());
            discardEvents(onDrop);
        }
    }

    private void discardEvents(Runnable onDrop) {
        try {
            for (Optional<EventBacklog.Entry> entry = backlog.take(); entry.isPresent(); entry = backlog.take()) {
                onDrop.run();
            }
        } catch (InterruptedException e) {
            // close() has stopped this thread.
        }
    }

    private static String format(EventBacklog.Entry entry) {
        NotifyEvent event = entry.event();
        String lostLine = entry.lostBefore() > 0 ? "LOST " + entry.lostBefore() + "\n" : "";
        return lostLine + event.kind() + " \"" + event.name() + "\" " + event.state() + " " + event.priority() + "\n";
    }

    private static FileChannel open(Path path) throws IOException, InterruptedException {
        if (!Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
            Process mkfifo = new ProcessBuilder("mkfifo", "-m", "600", path.toString())
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            if (!mkfifo.waitFor(5, TimeUnit.SECONDS) || mkfifo.exitValue() != 0) {
                throw new IOException("mkfifo failed");
            }
        }
        // BasicFileAttributes has no test for a FIFO. isOther() rules out at least regular files and directories.
        if (!Files.readAttributes(path, BasicFileAttributes.class).isOther()) {
            throw new IOException("the path exists and is not a FIFO");
        }
        // Open the FIFO for reading too, so that opening does not block, and a reader that exits causes no broken pipe.
        return FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
    }
}
