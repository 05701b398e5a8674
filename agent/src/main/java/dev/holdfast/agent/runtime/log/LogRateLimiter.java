package dev.holdfast.agent.runtime.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;
import org.slf4j.MarkerFactory;

/**
 * Limits the rate of log lines, so that remote input cannot flood the log. Lines with the same format string
 * share a bucket. When a bucket overflows, a summary at the end of the period reports how many lines were
 * suppressed, and the next period is twice as long. Logback's own {@code DuplicateMessageFilter} would suppress
 * such lines forever.
 */
public final class LogRateLimiter extends TurboFilter {
    /** Marks lines that the limit does not apply to. */
    public static final Marker ALWAYS = MarkerFactory.getMarker("ALWAYS");

    /** The maximum number of lines per bucket and period. */
    static final int MAX_LINES = 100;

    static final long FIRST_PERIOD_NANOS = Duration.ofSeconds(10).toNanos();
    private static final long LONGEST_PERIOD_NANOS = Duration.ofMinutes(10).toNanos();

    /** Bounds memory, because libraries may build any number of format strings. Further formats share one bucket. */
    private static final int MAX_BUCKETS = 500;

    private static final String OVERFLOW_KEY = "";

    private final Map<String, Bucket> buckets = new HashMap<>();
    private final LongSupplier clock;
    private final BiConsumer<Runnable, Long> timer;

    /** The current period of one format string. Times are in nanoseconds. */
    private static final class Bucket {
        private long start;
        private long period;
        private int count;
        private @Nullable LoggingEvent lastSuppressed;

        void startPeriod(long now, long length) {
            start = now;
            period = length;
            count = 0;
            lastSuppressed = null;
        }
    }

    /**
     * Creates the filter.
     *
     * @param clock supplies a monotonic time in nanoseconds
     * @param timer schedules a task after a delay in nanoseconds
     */
    LogRateLimiter(LongSupplier clock, BiConsumer<Runnable, Long> timer) {
        this.clock = clock;
        this.timer = timer;
    }

    @Override
    public FilterReply decide(
            @Nullable Marker marker,
            Logger logger,
            Level level,
            @Nullable String format,
            Object @Nullable [] arguments,
            @Nullable Throwable thrown) {
        if (format == null || ALWAYS.equals(marker) || !level.isGreaterOrEqual(logger.getEffectiveLevel())) {
            return FilterReply.NEUTRAL;
        }
        synchronized (this) {
            long now = clock.getAsLong();
            String key = buckets.containsKey(format) || buckets.size() < MAX_BUCKETS ? format : OVERFLOW_KEY;
            Bucket bucket = buckets.computeIfAbsent(key, _ -> new Bucket());
            boolean isNew = bucket.period == 0;
            boolean expiredWithinLimit = now - bucket.start >= bucket.period && bucket.lastSuppressed == null;
            if (isNew || expiredWithinLimit) {
                bucket.startPeriod(now, FIRST_PERIOD_NANOS);
            }
            if (++bucket.count <= MAX_LINES) {
                return FilterReply.NEUTRAL;
            }
            if (bucket.lastSuppressed == null) {
                timer.accept(() -> logSummary(bucket, logger), bucket.start + bucket.period - now);
            }
            bucket.lastSuppressed = new LoggingEvent(Logger.FQCN, logger, level, format, null, arguments);
            return FilterReply.DENY;
        }
    }

    private synchronized void logSummary(Bucket bucket, Logger logger) {
        LoggingEvent last = Objects.requireNonNull(bucket.lastSuppressed);
        String text = (bucket.count - MAX_LINES) + " more lines of this kind were left out, the last: "
                + last.getFormattedMessage();
        bucket.startPeriod(clock.getAsLong(), Math.min(LONGEST_PERIOD_NANOS, 2 * bucket.period));
        logger.callAppenders(new LoggingEvent(Logger.FQCN, logger, last.getLevel(), text, null, null));
    }
}
