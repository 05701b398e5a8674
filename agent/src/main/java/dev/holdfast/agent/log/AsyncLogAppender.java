package dev.holdfast.agent.log;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;
import org.slf4j.MarkerFactory;

/**
 * Passes log lines to a writer thread, so logging never blocks. If the output stalls and the queue is full, it drops
 * lines and reports their number before the next line.
 */
public final class AsyncLogAppender extends AppenderBase<ILoggingEvent> {
    private static final AtomicLong DROPPED = new AtomicLong();

    /** Marks lines that the rate limit does not apply to. */
    public static final Marker ALWAYS = MarkerFactory.getMarker("ALWAYS");

    private static final long MAX_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final BlockingQueue<LogLine> lines;
    private final @Nullable LogRateLimiter limit;
    private final PrintStream out;
    private final Function<LogLine, String> formatter;
    private final Thread writer;
    private volatile boolean stopping;
    private long reportedDrops = DROPPED.get();

    /**
     * @param out where the lines go
     * @param capacity how many lines may wait
     * @param limit the rate limit; null for none
     * @param formatter how a line is written
     */
    AsyncLogAppender(
            PrintStream out, int capacity, @Nullable LogRateLimiter limit, Function<LogLine, String> formatter) {
        this.out = out;
        this.formatter = formatter;
        this.lines = new ArrayBlockingQueue<>(capacity);
        this.limit = limit;
        this.writer = Thread.ofPlatform().name("log").daemon().unstarted(this::write);
    }

    /** How many lines were dropped since the process started. */
    public static long dropped() {
        return DROPPED.get();
    }

    @Override
    public void start() {
        super.start();
        writer.start();
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (limit != null && !limit.admits(event, System.nanoTime())) {
            return;
        }
        if (!lines.offer(LogLine.of(event))) {
            DROPPED.incrementAndGet();
        }
    }

    /** Writes the queued lines, for at most a second. */
    @Override
    public void stop() {
        if (!isStarted()) {
            return;
        }
        super.stop();
        stopping = true;
        writer.interrupt();
        try {
            writer.join(1_000);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void write() {
        while (true) {
            @Nullable LogLine line;
            try {
                line = stopping ? lines.poll() : lines.poll(untilNextReport(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                continue;
            }
            if (limit != null) {
                limit.suppressedSummaries(System.nanoTime(), stopping).forEach(this::print);
            }
            if (line != null) {
                emit(line);
            } else if (stopping) {
                return;
            }
        }
    }

    private long untilNextReport() {
        return limit == null ? MAX_WAIT_NANOS : Math.min(MAX_WAIT_NANOS, limit.untilNextReport(System.nanoTime()));
    }

    private void emit(LogLine line) {
        long drops = DROPPED.get();
        if (drops != reportedDrops) {
            print(LogLine.now(Level.WARN, (drops - reportedDrops) + " log lines were dropped"));
            reportedDrops = drops;
        }
        print(line);
    }

    private void print(LogLine line) {
        byte[] bytes = (formatter.apply(line) + "\n").getBytes(StandardCharsets.UTF_8);
        out.write(bytes, 0, bytes.length);
        out.flush();
    }
}
