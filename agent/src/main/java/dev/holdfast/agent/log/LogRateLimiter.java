package dev.holdfast.agent.log;

import ch.qos.logback.classic.spi.ILoggingEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Limits the rate of log lines, so that nobody can flood the log from outside. Lines with the same format string are
 * one kind. After a period with too many, one line reports how many were left out, and the next period for that kind is
 * twice as long.
 */
final class LogRateLimiter {
    /** The maximum number of lines per kind and period. */
    static final int MAX_LINES = 100;

    static final long FIRST_PERIOD_NANOS = Duration.ofSeconds(10).toNanos();
    static final long LONGEST_PERIOD_NANOS = Duration.ofMinutes(10).toNanos();

    /** Libraries may build an unlimited number of different format strings. */
    private static final int MAX_KINDS = 500;

    private static final String OVERFLOW_KIND = "";

    private final Map<String, Kind> kinds = new HashMap<>();

    private static final class Kind {
        private long end;
        private long period = FIRST_PERIOD_NANOS;
        private int count;
        private @Nullable ILoggingEvent last;

        Kind(long now) {
            end = now + period;
        }

        void startPeriod(long now, long length) {
            period = length;
            end = now + length;
            count = 0;
            last = null;
        }
    }

    /** Whether a line may be written. */
    synchronized boolean admits(ILoggingEvent event, long now) {
        List<org.slf4j.Marker> markers = event.getMarkerList();
        if (markers != null && markers.contains(AsyncLogAppender.ALWAYS)) {
            return true;
        }
        String text = String.valueOf(event.getMessage());
        Kind kind = kinds.computeIfAbsent(
                kinds.containsKey(text) || kinds.size() < MAX_KINDS ? text : OVERFLOW_KIND, _ -> new Kind(now));
        if (now - kind.end >= 0 && kind.last == null) {
            kind.startPeriod(now, FIRST_PERIOD_NANOS);
        }
        kind.count++;
        if (kind.count <= MAX_LINES) {
            return true;
        }
        kind.last = event;
        return false;
    }

    /**
     * Returns a summary for each kind that had lines left out and whose period is over.
     *
     * @param all whether to include periods that are not over
     */
    synchronized List<LogLine> suppressedSummaries(long now, boolean all) {
        List<LogLine> reports = new ArrayList<>();
        for (Kind kind : kinds.values()) {
            ILoggingEvent last = kind.last;
            if (last != null && (all || now - kind.end >= 0)) {
                reports.add(LogLine.now(
                        last.getLevel(),
                        (kind.count - MAX_LINES) + " more lines of this kind were left out, the last: "
                                + last.getFormattedMessage()));
                kind.startPeriod(now, Math.min(LONGEST_PERIOD_NANOS, 2 * kind.period));
            }
        }
        return reports;
    }

    /** Nanoseconds until {@link #suppressedSummaries} has a summary; {@code Long.MAX_VALUE} if nothing was left out. */
    synchronized long untilNextReport(long now) {
        return kinds.values().stream()
                .filter(kind -> kind.last != null)
                .mapToLong(kind -> Math.max(0, kind.end - now))
                .min()
                .orElse(Long.MAX_VALUE);
    }
}
