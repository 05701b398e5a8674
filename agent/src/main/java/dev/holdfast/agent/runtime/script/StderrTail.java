package dev.holdfast.agent.runtime.script;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads a script's stderr and keeps the end of it. Reads until the last process closes the pipe, so that a service
 * started by the script does not block or get SIGPIPE.
 *
 * <p>{@link ScriptRunner} uses an instance from one thread, in this order:
 * <ol>
 * <li>The constructor opens a pipe and starts a reader thread. If it cannot, the script's stderr is discarded.
 * <li>The script is started with its stderr redirected to {@link #sink}.
 * <li>{@link #close} releases the agent's write end. The reader thread keeps running.
 * <li>{@link #lastLines} returns what has been read.
 * </ol>
 */
final class StderrTail implements AutoCloseable {
    /** How many characters of a line are kept. */
    static final int MAX_LINE_LENGTH = 200;

    private static final int TAIL_BYTES = 2048;

    /** Bounds the wait for unread output, because a child of the script may write forever. */
    private static final int MAX_WAITS = 10;

    /**
     * Limits the number of reader threads. Each one, with its descriptor, lasts as long as any daemon that the script
     * has started.
     */
    private static final Semaphore READER_SLOTS = new Semaphore(64);

    private static final Pattern ANSI_ESCAPES = Pattern.compile("\u001b\\[[0-9;?]*[ -/]*[@-~]");
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{C}\\p{Zl}\\p{Zp}\\s]+");

    /** The first {@link #length} bytes are the most recent output. This object's lock guards both fields. */
    private final byte[] tail = new byte[TAIL_BYTES];

    private int length;
    private @Nullable Pipe pipe;
    private @Nullable Thread reader;
    private InputStream source = InputStream.nullInputStream();

    /** Starts reading if a thread and a descriptor are available. */
    StderrTail() {
        if (!READER_SLOTS.tryAcquire()) {
            return;
        }
        Optional<Pipe> opened = Pipe.open();
        try {
            Pipe newPipe = opened.orElseThrow(() -> new IOException("out of file descriptors"));
            source = new FileInputStream(newPipe.source());
            pipe = newPipe;
            // Use a platform thread: reading a pipe would block the carrier of a virtual thread.
            reader = Thread.ofPlatform().daemon().name("stderr").start(this::readUntilClosed);
        } catch (IOException e) {
            READER_SLOTS.release();
            opened.ifPresent(Pipe::close);
        }
    }

    /** Returns the file to redirect the script's stderr to; /dev/null if no reader could be started. */
    File sink() {
        return pipe == null ? new File("/dev/null") : pipe.sink();
    }

    /** Call this as soon as the script runs, so that only the script and its children keep the write end open. */
    @Override
    public void close() {
        if (pipe != null) {
            pipe.close();
            pipe = null;
        }
    }

    private void readUntilClosed() {
        byte[] chunk = new byte[8 * TAIL_BYTES];
        try (InputStream _ = source) {
            for (int read = source.read(chunk); read >= 0; read = source.read(chunk)) {
                append(chunk, read);
            }
        } catch (IOException e) {
            // Nothing more can be read.
        } finally {
            READER_SLOTS.release();
        }
    }

    /** Appends the first {@code read} bytes of the chunk, and drops the oldest bytes that no longer fit. */
    private synchronized void append(byte[] chunk, int read) {
        int newBytes = Math.min(read, TAIL_BYTES);
        int retainedBytes = Math.min(length, TAIL_BYTES - newBytes);
        System.arraycopy(tail, length - retainedBytes, tail, 0, retainedBytes);
        System.arraycopy(chunk, read - newBytes, tail, retainedBytes, newBytes);
        length = retainedBytes + newBytes;
    }

    /**
     * Returns the last non-blank lines, without control characters.
     *
     * @param timeout how long to wait for more output
     */
    List<String> lastLines(Duration timeout) throws InterruptedException {
        if (reader != null && timeout.isPositive()) {
            // On a busy host, the reader may not have run yet when the timeout expires.
            int waits = 1;
            while (!reader.join(timeout) && hasUnreadOutput() && waits < MAX_WAITS) {
                waits++;
            }
        }
        String text;
        synchronized (this) {
            text = new String(tail, 0, length, StandardCharsets.UTF_8);
        }
        return ANSI_ESCAPES
                .matcher(text)
                .replaceAll("")
                .lines()
                .map(line -> UNPRINTABLE.matcher(line).replaceAll(" ").strip())
                .filter(line -> !line.isEmpty())
                .map(line -> line.length() <= MAX_LINE_LENGTH ? line : line.substring(0, MAX_LINE_LENGTH - 3) + "...")
                .toList();
    }

    private boolean hasUnreadOutput() {
        try {
            return source.available() > 0;
        } catch (IOException e) {
            // The reader has reached the end, and closed the stream.
            return false;
        }
    }
}
