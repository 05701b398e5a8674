package dev.holdfast.swarm.docker;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads from the systemd journal, if there is one, why the engine exited. An engine with damaged Swarm data panics at
 * each start, and only its log shows that.
 */
final class EngineCrashLog {

    /** Selects only the engine's own output. With the journald log driver, containers log under the same unit. */
    private static final List<String> JOURNAL = List.of(
            "journalctl", "--unit", "docker", "--lines", "300", "--output", "cat", "--no-pager", "_TRANSPORT=stdout");

    private static final Duration READ_INTERVAL = Duration.ofSeconds(30);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final int MAX_BYTES = 1 << 20;
    private static final int MAX_LINE_LENGTH = 300;
    private static final Pattern CALL_IN_RAFT_LOG = Pattern.compile("\\w{0,20}/wal\\.\\S{1,80}\\(");

    /**
     * Matches a crash or, in group 1, a start or normal stop. Skips the logger's own panic, which has no cause in it.
     */
    private static final Pattern LIFECYCLE_LINE =
            Pattern.compile("(?m)^.*(?:level(?:=|\":\")(?:panic|fatal)\\b|panic: (?!\\(\\*logrus)"
                    + "|failed to start (?:daemon|cluster component): "
                    + "|(API listen on|Processing signal|shutdown complete)).*$");

    private final List<String> command;
    private final AtomicBoolean reading = new AtomicBoolean();
    private volatile String cause = "";
    private volatile long readNanos;

    EngineCrashLog() {
        this(JOURNAL);
    }

    EngineCrashLog(List<String> command) {
        this.command = command;
        this.readNanos = System.nanoTime() - READ_INTERVAL.toNanos();
    }

    /** {@return the last known cause, or empty} Does not block: the log is read in the background. */
    String crashCause() {
        if (System.nanoTime() - readNanos >= READ_INTERVAL.toNanos() && reading.compareAndSet(false, true)) {
            Thread.ofVirtual().name("engine-log").start(() -> {
                try {
                    cause = findCrashLine(read());
                } finally {
                    readNanos = System.nanoTime();
                    reading.set(false);
                }
            });
        }
        return cause;
    }

    /** Clears the cause, because the engine runs again. */
    void forget() {
        cause = "";
        readNanos = System.nanoTime() - READ_INTERVAL.toNanos();
    }

    private String read() {
        try {
            Process process = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.DISCARD)
                    .start();
            process.onExit()
                    .orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .exceptionally(_ -> process.destroyForcibly());
            try (InputStream out = process.getInputStream()) {
                return new String(out.readNBytes(MAX_BYTES), StandardCharsets.UTF_8);
            }
        } catch (IOException e) {
            return "";
        }
    }

    /** {@return the line that shows why the engine crashed; empty if it did not} */
    static String findCrashLine(String log) {
        return LIFECYCLE_LINE
                .matcher(log)
                .results()
                .reduce((_, last) -> last)
                .filter(last -> last.group(1) == null)
                .map(last -> {
                    String line = last.group().strip();
                    // Some damage shows only in the stack trace.
                    Matcher call = CALL_IN_RAFT_LOG.matcher(log);
                    return line.substring(0, Math.min(line.length(), MAX_LINE_LENGTH))
                            + (call.find(last.end()) ? ", in " + call.group() + ")" : "");
                })
                .orElse("");
    }
}
