package dev.holdfast.swarm.docker;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.DockerFault;
import dev.holdfast.swarm.core.cluster.DockerReplies;
import dev.holdfast.swarm.host.Tool;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out from the systemd journal, if there is one, why the Docker daemon exited. A daemon with corrupt Swarm
 * data panics at every start, and only its log shows that.
 *
 * <p>Polls must not wait for {@code journalctl}, so one background thread at a time reads the log, and a later
 * poll gets the cached result. Thread-safe.
 */
final class DockerCrashLog {
    private static final Logger LOG = LoggerFactory.getLogger(DockerCrashLog.class);

    /** Prints only the daemon's own output. With the journald log driver, containers log under the same unit. */
    private static final List<String> JOURNAL_COMMAND = List.of(
            "journalctl", "--unit", "docker", "--lines", "300", "--output", "cat", "--no-pager", "_TRANSPORT=stdout");

    private static final Duration READ_INTERVAL = Duration.ofSeconds(30);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final int MAX_LINE_LENGTH = 300;
    /** Matches a Go stack frame in etcd's write-ahead log package, which reads the Raft log. */
    private static final Pattern WAL_STACK_FRAME = Pattern.compile("\\w{0,20}/wal\\.\\S{1,80}\\(");

    /** Matches a stack frame of the database library, and captures the package of the frame that follows. */
    private static final Pattern DATABASE_CALLER =
            Pattern.compile("(?m)^\\S*etcd\\.io/bbolt\\..*\\n.*\\n(?!\\S*bbolt)(github\\.com/[^(\\s]+)");

    /**
     * Matches a line that reports a crash or, in the group {@code normal}, a start or a normal stop. The panic that
     * the logrus logger raises is skipped, because it names no cause.
     */
    private static final Pattern LIFECYCLE_LINE =
            Pattern.compile("(?m)^.*(?:level(?:=|\":\")(?:panic|fatal)\\b|panic: (?!\\(\\*logrus)"
                    + "|failed to start (?:daemon|cluster component): |unable to configure the Docker daemon|^fatal error: "
                    + "|(?<normal>API listen on|Processing signal|shutdown complete)).*$");

    private final List<String> command;
    private final AtomicBoolean reading = new AtomicBoolean();
    private volatile Optional<String> cause = Optional.empty();
    private volatile long lastReadNanos;

    DockerCrashLog() {
        this(JOURNAL_COMMAND);
    }

    DockerCrashLog(List<String> command) {
        this.command = command;
        expireCache();
    }

    /**
     * Returns the replies of a daemon that is not running. They are public, and a line of Docker's log can quote anything,
     * such as a proxy's password, so they name only the known fault that the line shows.
     */
    DockerReplies explainOutage(String detail) {
        Optional<String> line = crashCause();
        String hint = line.isPresent() ? "; it has crashed, see sudo journalctl -u docker" : "";
        return new DockerReplies(
                new ApiReply.Failed<>(ConnectionFault.NOT_RUNNING, detail + hint),
                new ApiReply.NotSent<>(),
                line.map(cause -> DockerFault.fromMessage(cause).orElse(DockerFault.CRASHED)));
    }

    /**
     * Returns the cached cause of the crash, if there is one. This method never blocks; it refreshes a stale cache
     * in the background.
     */
    private Optional<String> crashCause() {
        boolean cacheExpired = System.nanoTime() - lastReadNanos >= READ_INTERVAL.toNanos();
        if (cacheExpired && reading.compareAndSet(false, true)) {
            Thread.ofVirtual().name("docker-log").start(() -> {
                try {
                    Optional<String> found =
                            HostCommand.run(command, TIMEOUT) instanceof ApiReply.Ok<Tool.Exit>(var exit)
                                    ? findCrashLine(exit.output())
                                    : Optional.empty();
                    if (cause.isEmpty()) {
                        found.ifPresent(line -> LOG.warn("Swarm: Docker has crashed. Its log ends with: {}", line));
                    }
                    cause = found;
                } finally {
                    lastReadNanos = System.nanoTime();
                    reading.set(false);
                }
            });
        }
        return cause;
    }

    /** Clears the cache. Call this when the daemon is running again. */
    void reset() {
        cause = Optional.empty();
        expireCache();
    }

    private void expireCache() {
        lastReadNanos = System.nanoTime() - READ_INTERVAL.toNanos();
    }

    /** Returns the log line that shows why the daemon crashed, or empty if its last run did not end in a crash. */
    static Optional<String> findCrashLine(String log) {
        return LIFECYCLE_LINE
                .matcher(log)
                .results()
                .reduce((_, last) -> last)
                .filter(last -> last.group("normal") == null)
                .map(crash -> describeCrash(crash, log));
    }

    private static String describeCrash(MatchResult crash, String log) {
        String line = crash.group().strip();
        String summary = line.substring(0, Math.min(line.length(), MAX_LINE_LENGTH));
        // Some corruption of the Raft log shows only in the stack trace.
        Matcher frame = WAL_STACK_FRAME.matcher(log);
        if (frame.find(crash.end())) {
            return summary + ", in " + frame.group() + ")";
        }
        // The panic about a corrupt database does not name the file, but its caller shows which one it is.
        Matcher caller = DATABASE_CALLER.matcher(log);
        return caller.find(crash.end()) ? summary + ", in bbolt, called by " + caller.group(1) : summary;
    }
}
