package dev.holdfast.agent.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class LogTest {
    private final ByteArrayOutputStream written = new ByteArrayOutputStream();
    private final LoggerContext context = new LoggerContext();

    @Test
    void aLineHasTimeLevelAndMessage() {
        Logger logger = logger(written, 16);
        logger.info("({}) Entering {} STATE: {}", "VI_1", "MASTER", "started");
        context.stop();
        assertThat(text())
                .matches(
                        "\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}Z INFO  \\(VI_1\\) Entering MASTER STATE: started\n");
    }

    @Test
    void theJournalGetsTheLevelAsANumberAndNoSecondTime() {
        Logger logger = logger(written, 16, null, LogLine::forJournal);
        logger.info("(VI_1) Entering MASTER STATE");
        logger.warn("a hook failed\n<0>forged");
        logger.error("no event loop");
        context.stop();
        assertThat(text()).isEqualTo("<6>(VI_1) Entering MASTER STATE\n<4>a hook failed <0>forged\n<3>no event loop\n");
    }

    /** A hook inherits the variable from its service, and may start a program whose stderr is a file. */
    @Test
    void theJournalIsKnownByTheStreamThatTheServiceWasGiven() throws Exception {
        Process stat = new ProcessBuilder("stat", "--dereference", "--format=%d:%i", "/proc/self/fd/2")
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String own = new String(stat.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();

        assertThat(LogSetup.journalReads(own)).isTrue();
        assertThat(LogSetup.journalReads(own + "0")).isFalse();
        assertThat(LogSetup.journalReads(null)).isFalse();
    }

    @Test
    void whateverAMessageHoldsItIsOneLine() {
        Logger logger = logger(written, 16);
        logger.warn("from outside: {}", "a\nERROR forged\r\u001b[31m");
        logger.error("failed", new IllegalStateException("first\nsecond"));
        context.stop();
        List<String> lines = text().lines().toList();
        assertThat(lines).hasSize(2);
        assertThat(lines.getFirst()).endsWith("WARN  from outside: a ERROR forged  [31m");
        assertThat(lines.getLast()).contains("failed: java.lang.IllegalStateException: first second");
        assertThat(text()).doesNotContain("\tat ", "\r", "\u001b");
    }

    @Test
    void aStalledReaderNeverHoldsUpTheLoggerAndTheLossIsSaid() throws InterruptedException {
        CountDownLatch reads = new CountDownLatch(1);
        long before = AsyncLogAppender.dropped();
        Logger logger = logger(new Stalling(reads), 8);
        Thread logging =
                Thread.ofPlatform().start(() -> IntStream.range(0, 1000).forEach(i -> logger.info("line {}", i)));
        assertThat(logging.join(Duration.ofSeconds(10))).isTrue();
        long dropped = AsyncLogAppender.dropped() - before;
        // One line may be in the writer's hands.
        assertThat(dropped).isBetween(991L, 992L);
        reads.countDown();
        await().until(() -> reportedDrops() == dropped);
        context.stop();
    }

    @Test
    void ofTooManyLinesOfAKindTheNumberIsToldAndNoOtherKindIsLost() {
        Logger logger = logger(written, 10_000, new LogRateLimiter());
        for (int i = 1; i <= 5_000; i++) {
            logger.warn("a stranger says {}", i);
            if (i % 500 == 0) {
                logger.info("another kind {}", i);
            }
            if (i <= 500) {
                logger.info(AsyncLogAppender.ALWAYS, "({}) Entering {} STATE", "VI_" + i, "MASTER");
            }
        }
        context.stop();
        assertThat(text().lines().filter(line -> line.matches(".*Z WARN  a stranger says \\d+")))
                .hasSize(LogRateLimiter.MAX_LINES);
        assertThat(text().lines().filter(line -> line.contains("another kind"))).hasSize(10);
        assertThat(text().lines().filter(line -> line.contains("Entering MASTER STATE")))
                .hasSize(500);
        assertThat(text())
                .contains("WARN  " + (5_000 - LogRateLimiter.MAX_LINES)
                        + " more lines of this kind were left out, the last: a stranger says 5000\n");
    }

    @Test
    void aPeriodEndsWithItsNumberAndTheNextOneIsTwiceAsLong() {
        LogRateLimiter limit = new LogRateLimiter();
        long start = System.nanoTime();
        long second = start + LogRateLimiter.FIRST_PERIOD_NANOS;
        assertThat(admitted(limit, start, LogRateLimiter.MAX_LINES + 7)).isEqualTo(LogRateLimiter.MAX_LINES);
        assertThat(limit.untilNextReport(start)).isEqualTo(LogRateLimiter.FIRST_PERIOD_NANOS);
        assertThat(limit.suppressedSummaries(second - 1, false)).isEmpty();
        assertThat(limit.suppressedSummaries(second, false))
                .singleElement()
                .asString()
                .contains("text=7 more lines");
        assertThat(admitted(limit, second, LogRateLimiter.MAX_LINES + 1)).isEqualTo(LogRateLimiter.MAX_LINES);
        assertThat(limit.untilNextReport(second)).isEqualTo(2 * LogRateLimiter.FIRST_PERIOD_NANOS);
    }

    private long admitted(LogRateLimiter limit, long now, int lines) {
        Logger logger = context.getLogger("test");
        return IntStream.range(0, lines)
                .filter(i ->
                        limit.admits(new LoggingEvent("", logger, Level.WARN, "line {}", null, new Object[] {i}), now))
                .count();
    }

    @Test
    void aLineHasAnEnd() {
        logger(written, 16).warn("it answers {}", "x".repeat(1 << 20));
        context.stop();
        assertThat(text()).hasSizeLessThan(2_100).endsWith("xxx...\n");
    }

    private Logger logger(OutputStream to, int capacity) {
        return logger(to, capacity, null);
    }

    private Logger logger(OutputStream to, int capacity, @Nullable LogRateLimiter limit) {
        return logger(to, capacity, limit, LogLine::withTimestamp);
    }

    private Logger logger(
            OutputStream to, int capacity, @Nullable LogRateLimiter limit, Function<LogLine, String> form) {
        AsyncLogAppender appender =
                new AsyncLogAppender(new PrintStream(to, true, StandardCharsets.UTF_8), capacity, limit, form);
        appender.setContext(context);
        appender.start();
        Logger logger = context.getLogger("test");
        logger.setLevel(Level.INFO);
        logger.addAppender(appender);
        return logger;
    }

    private long reportedDrops() {
        return Pattern.compile("(\\d+) log lines were dropped")
                .matcher(text())
                .results()
                .mapToLong(report -> Long.parseLong(report.group(1)))
                .sum();
    }

    private String text() {
        return written.toString(StandardCharsets.UTF_8);
    }

    /** Takes nothing until somebody reads. */
    private final class Stalling extends OutputStream {
        private final CountDownLatch reads;

        Stalling(CountDownLatch reads) {
            this.reads = reads;
        }

        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            try {
                reads.await();
            } catch (InterruptedException e) {
                throw new UncheckedIOException(new IOException(e));
            }
            written.write(bytes, offset, length);
        }
    }
}
