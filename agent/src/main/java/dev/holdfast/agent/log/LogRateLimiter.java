package dev.holdfast.agent.log;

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
 * Limits the rate of log lines, so that nobody can flood the log from outside. Lines with the same format string are
 * one kind. After a period with too many, one line reports how many were left out, and the next period for that kind is
 * twice as long. Logback's own {@code DuplicateMessageFilter} would silence a kind for ever.
 */
public final class LogRateLimiter extends TurboFilter {
    /** Marks lines that the limit does not apply to. */
    public static final Marker ALWAYS = MarkerFactory.getMarker("ALWAYS");

    /** The maximum number of lines per kind and period. */
    static final int MAX_LINES = 100;

    static final long FIRST_PERIOD_NANOS = Duration.ofSeconds(10).toNanos();
    private static final long LONGEST_PERIOD_NANOS = Duration.ofMinutes(10).toNanos();

    /** Libraries may build an unlimited number of different format strings. */
    private static final int MAX_KINDS = 500;

    private final Map<String, Kind> kinds = new HashMap<>();
    private final LongSupplier clock;
    private final BiConsumer<Runnable, Long> timer;

    private static final class Kind {
        private long start;
        private long period;
        private int count;
        private @Nullable LoggingEvent leftOut;

        void startPeriod(long now, long length) {
            start = now;
            period = length;
            count = 0;
            leftOut = null;
        }
    }

    /**
     * @param clock monotonic nanoseconds
     * @param timer runs a task after so many nanoseconds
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
            Kind kind = kinds.computeIfAbsent(
                    kinds.containsKey(format) || kinds.size() < MAX_KINDS ? format : "", _ -> new Kind());
            if (kind.period == 0 || (now - kind.start >= kind.period && kind.leftOut == null)) {
                kind.startPeriod(now, FIRST_PERIOD_NANOS);
            }
            if (++kind.count <= MAX_LINES) {
                return FilterReply.NEUTRAL;
            }
            if (kind.leftOut == null) {
                timer.accept(() -> report(kind, logger), kind.start + kind.period - now);
            }
            kind.leftOut = new LoggingEvent(Logger.FQCN, logger, level, format, null, arguments);
            return FilterReply.DENY;
        }
    }

    private synchronized void report(Kind kind, Logger logger) {
        LoggingEvent last = Objects.requireNonNull(kind.leftOut);
        String text = (kind.count - MAX_LINES) + " more lines of this kind were left out, the last: "
                + last.getFormattedMessage();
        kind.startPeriod(clock.getAsLong(), Math.min(LONGEST_PERIOD_NANOS, 2 * kind.period));
        logger.callAppenders(new LoggingEvent(Logger.FQCN, logger, last.getLevel(), text, null, null));
    }
}
