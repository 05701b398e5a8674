package dev.holdfast.agent.script;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads a script's stderr and keeps the end of it. Reads until the last process closes the pipe, so that a service
 * started by the script does not block or get SIGPIPE.
 */
final class StderrTail implements AutoCloseable {
    /** How many characters of a line are kept. */
    static final int LONGEST_LINE = 200;

    private static final int KEPT = 1024;

    /** Limits the readers. Each uses a thread and a descriptor for as long as a service started by the script runs. */
    private static final Semaphore FREE = new Semaphore(64);

    private static final Pattern COLOURS = Pattern.compile("\u001b\\[[0-9;?]*[ -/]*[@-~]");
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{C}\\p{Zl}\\p{Zp}\\s]+");

    private final byte[] end = new byte[KEPT];
    private int length;
    private Posix.@Nullable Pipe pipe;
    private @Nullable Thread listener;

    /** Starts reading if a thread and a descriptor are available. */
    StderrTail() {
        if (!FREE.tryAcquire()) {
            return;
        }
        Posix.Pipe opened = Posix.pipe().orElse(null);
        try {
            if (opened == null) {
                throw new IOException("no descriptor is left");
            }
            InputStream source = new FileInputStream(opened.source());
            pipe = opened;
            // Use a platform thread: reading a pipe would block the carrier of a virtual thread.
            listener = Thread.ofPlatform().daemon().name("stderr").start(() -> listen(source));
        } catch (IOException e) {
            FREE.release();
            if (opened != null) {
                opened.close();
            }
        }
    }

    /** The file for the script's stderr. */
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

    private void listen(InputStream source) {
        byte[] chunk = new byte[16 * KEPT];
        try (source) {
            for (int read = source.read(chunk); read >= 0; read = source.read(chunk)) {
                keep(chunk, read);
            }
        } catch (IOException e) {
            // Nothing more can be read.
        } finally {
            FREE.release();
        }
    }

    private synchronized void keep(byte[] chunk, int read) {
        int fresh = Math.min(read, KEPT);
        int old = Math.min(length, KEPT - fresh);
        System.arraycopy(end, length - old, end, 0, old);
        System.arraycopy(chunk, read - fresh, end, old, fresh);
        length = old + fresh;
    }

    /**
     * The last line so far that is not blank, without control characters.
     *
     * @param patience how long to wait for more output
     */
    String lastLine(Duration patience) throws InterruptedException {
        if (listener != null && patience.isPositive()) {
            listener.join(patience);
        }
        String text;
        synchronized (this) {
            text = new String(end, 0, length, StandardCharsets.UTF_8);
        }
        return COLOURS.matcher(text)
                .replaceAll("")
                .lines()
                .map(line -> UNPRINTABLE.matcher(line).replaceAll(" ").strip())
                .filter(line -> !line.isEmpty())
                .reduce((_, last) -> last)
                .map(line -> line.length() <= LONGEST_LINE ? line : line.substring(0, LONGEST_LINE - 3) + "...")
                .orElse("");
    }
}
