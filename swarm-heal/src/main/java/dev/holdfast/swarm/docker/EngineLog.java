package dev.holdfast.swarm.docker;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;

/**
 * Reads from the systemd journal, if there is one, why the engine exited. An engine with damaged Swarm data panics at
 * each start, and only its log shows that.
 */
final class EngineLog {

    /** Selects only the engine's own output. With the journald log driver, containers log under the same unit. */
    private static final List<String> JOURNAL = List.of(
            "journalctl", "--unit", "docker", "--lines", "300", "--output", "cat", "--no-pager", "_TRANSPORT=stdout");

    private static final Duration EVERY = Duration.ofSeconds(30);
    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final int MOST = 1 << 20;
    private static final int LINE = 300;
    private static final String READING = " (while it read raft's log)";

    /**
     * Matches a crash or, in group 1, a start or normal stop. Skips the logger's own panic, which has no cause in it.
     */
    private static final Pattern TURNS =
            Pattern.compile("(?m)^.*(?:level=(?:panic|fatal) |panic: (?!\\(\\*logrus)|failed to start daemon: "
                    + "|(API listen on|Processing signal|shutdown complete)).*$");

    private final List<String> command;
    private final AtomicBoolean reading = new AtomicBoolean();
    private volatile String words = "";
    private volatile long readNanos;

    EngineLog() {
        this(JOURNAL);
    }

    EngineLog(List<String> command) {
        this.command = command;
        this.readNanos = System.nanoTime() - EVERY.toNanos();
    }

    /** {@return the last known cause, or empty} Does not block: the log is read in the background. */
    String lastWords() {
        if (System.nanoTime() - readNanos >= EVERY.toNanos() && reading.compareAndSet(false, true)) {
            Thread.ofVirtual().name("engine-log").start(() -> {
                try {
                    words = pick(read());
                } finally {
                    readNanos = System.nanoTime();
                    reading.set(false);
                }
            });
        }
        return words;
    }

    /** Clears the cause, because the engine runs again. */
    void forget() {
        words = "";
        readNanos = System.nanoTime() - EVERY.toNanos();
    }

    private String read() {
        try {
            Process process = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            process.onExit()
                    .orTimeout(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                    .exceptionally(_ -> process.destroyForcibly());
            try (InputStream out = process.getInputStream()) {
                return new String(out.readNBytes(MOST), StandardCharsets.UTF_8);
            }
        } catch (IOException e) {
            return "";
        }
    }

    /** {@return the line that shows why the engine crashed; empty if it did not} */
    static String pick(String log) {
        return TURNS.matcher(log)
                .results()
                .reduce((_, last) -> last)
                .filter(last -> last.group(1) == null)
                .map(last -> {
                    String line = last.group().strip();
                    // Some damage shows only in the stack trace.
                    return line.substring(0, Math.min(line.length(), LINE))
                            + (log.indexOf("/etcd/wal.", last.end()) >= 0 ? READING : "");
                })
                .orElse("");
    }
}
