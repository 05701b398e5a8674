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
 * Limits the rate of log lines, so that remote input cannot flood the log. Logback's own
 * {@code DuplicateMessageFilter} would suppress repeated lines forever.
 *
 * <p>Lines with the same format string share a bucket, which works in periods:
 * <ol>
 * <li>The first {@link #MAX_LINES} lines of a period pass, and the rest are suppressed.
 * <li>The first suppressed line sets a timer for the end of the period. The timer logs how many lines were
 * suppressed, and starts a period that is twice as long, up to a maximum.
 * <li>If a period ends without suppressed lines, the next line starts a period of the initial length.
 * </ol>
 *
 * <p>Any thread may log, so this object's lock guards all buckets.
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

    private static final String SHARED_BUCKET_KEY = "";

    private final Map<String, Bucket> buckets = new HashMap<>();
    private final LongSupplier clock;
    private final BiConsumer<Runnable, Long> timer;

    /** The current period of one format string. Times are in nanoseconds. */
    private static final class Bucket {
        private long start;
        private long period;
        private int count;
        private @Nullable LoggingEvent lastSuppressed;

        boolean hasSuppressedLines() {
            return lastSuppressed != null;
        }

        Bucket(long now) {
            startPeriod(now, FIRST_PERIOD_NANOS);
        }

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
        // Logback calls a TurboFilter before it checks the level, and without a format for isDebugEnabled() etc.
        if (format == null || ALWAYS.equals(marker) || !level.isGreaterOrEqual(logger.getEffectiveLevel())) {
            return FilterReply.NEUTRAL;
        }
        synchronized (this) {
            long now = clock.getAsLong();
            String key = buckets.containsKey(format) || buckets.size() < MAX_BUCKETS ? format : SHARED_BUCKET_KEY;
            Bucket bucket = buckets.computeIfAbsent(key, _ -> new Bucket(now));
            boolean periodEnded = now - bucket.start >= bucket.period;
            if (periodEnded && !bucket.hasSuppressedLines()) {
                bucket.startPeriod(now, FIRST_PERIOD_NANOS);
            }
            bucket.count++;
            if (bucket.count <= MAX_LINES) {
                return FilterReply.NEUTRAL;
            }
            if (!bucket.hasSuppressedLines()) {
                timer.accept(() -> logSummaryAndStartNextPeriod(bucket, logger), bucket.start + bucket.period - now);
            }
            bucket.lastSuppressed = new LoggingEvent(Logger.FQCN, logger, level, format, null, arguments);
            return FilterReply.DENY;
        }
    }

    private synchronized void logSummaryAndStartNextPeriod(Bucket bucket, Logger logger) {
        LoggingEvent last = Objects.requireNonNull(bucket.lastSuppressed);
        String text = (bucket.count - MAX_LINES) + " similar messages were suppressed; the last one was: "
                + last.getFormattedMessage();
        bucket.startPeriod(clock.getAsLong(), Math.min(LONGEST_PERIOD_NANOS, 2 * bucket.period));
        // Calling the appenders directly bypasses this filter.
        logger.callAppenders(new LoggingEvent(Logger.FQCN, logger, last.getLevel(), text, null, null));
    }
}
