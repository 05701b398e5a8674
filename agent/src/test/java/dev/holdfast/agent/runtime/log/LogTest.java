package dev.holdfast.agent.runtime.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.AsyncAppender;
import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.OutputStreamAppender;
import ch.qos.logback.core.encoder.Encoder;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.holdfast.config.LogFormat;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the log formats, the queue and the rate limit, in a private Logback context that writes to memory. */
@Timeout(120)
class LogTest {
    private final ByteArrayOutputStream written = new ByteArrayOutputStream();
    private final LoggerContext context = new LoggerContext();

    @Test
    void writesTimeLevelAndMessage() {
        Logger logger = logger(written);
        logger.info("({}) Entering {} STATE: {}", "VI_1", "MASTER", "started");
        context.stop();
        assertThat(text())
                .matches(
                        "\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{3}Z INFO  \\(VI_1\\) Entering MASTER STATE: started\n");
    }

    @Test
    void writesSeverityPrefixWithoutTimeForJournal() {
        Logger logger = logger(written, LogEncoders.journal(context));
        logger.info("(VI_1) Entering MASTER STATE");
        logger.warn("a hook failed\n<0>forged");
        logger.error("no event loop");
        context.stop();
        assertThat(text()).isEqualTo("<6>(VI_1) Entering MASTER STATE\n<4>a hook failed <0>forged\n<3>no event loop\n");
    }

    /** The mere presence of JOURNAL_STREAM is not enough, because processes with another stderr inherit it too. */
    @Test
    void detectsJournalByDeviceAndInodeOfStderr() throws Exception {
        Process stat = new ProcessBuilder("stat", "--dereference", "--format=%d:%i", "/proc/self/fd/2")
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        String stderrId = new String(stat.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();

        assertThat(LogSetup.isStderrJournal(Map.of("JOURNAL_STREAM", stderrId))).isTrue();
        assertThat(LogSetup.isStderrJournal(Map.of("JOURNAL_STREAM", stderrId + "0")))
                .isFalse();
        assertThat(LogSetup.isStderrJournal(Map.of())).isFalse();
    }

    @Test
    void keepsStackTracesAndPreventsLogInjection() {
        Logger logger = logger(written);
        logger.warn("from outside: {}", "a\nERROR forged\r\u001b[31m");
        logger.error("failed", new IllegalStateException("first\nsecond\u001b", new IOException("the cause")));
        context.stop();
        List<String> entries =
                text().lines().filter(line -> !line.startsWith("    ")).toList();
        assertThat(entries).hasSize(2);
        assertThat(entries.getFirst()).endsWith("WARN  from outside: a ERROR forged  [31m");
        assertThat(text())
                .contains("IllegalStateException: first", "(LogTest.java:", "Caused by: java.io.IOException: the cause")
                .doesNotContain("\r", "\u001b");
    }

    @Test
    void writesOneJsonObjectPerLine() throws IOException {
        logger(written, LogEncoders.json(context)).warn("it says {}", "\"a\"\nb");
        context.stop();
        assertThat(text()).hasLineCount(1);
        assertThat(new ObjectMapper().readTree(text()).path("formattedMessage").asText())
                .isEqualTo("it says \"a\"\nb");
    }

    @Test
    void addsQueueAndMutesDockerClientInUserConfiguration(@TempDir Path directory) throws IOException {
        Path xml = Files.writeString(directory.resolve("logback.xml"), """
                <configuration>
                  <appender name="FILE" class="ch.qos.logback.core.FileAppender">
                    <file>%s/log</file>
                    <encoder><pattern>mine: %%msg%%n</pattern></encoder>
                  </appender>
                  <root level="debug"><appender-ref ref="FILE"/></root>
                </configuration>
                """.formatted(directory));
        LogSetup.apply(context, LogFormat.TEXT, xml);
        assertThat(context.getLogger("ROOT").iteratorForAppenders())
                .toIterable()
                .singleElement()
                .isInstanceOf(AsyncAppender.class);
        context.getLogger("dev.holdfast.Test").debug("hello");
        context.getLogger("org.apache.hc.client5.http.wire").debug("a token");
        context.stop();
        assertThat(directory.resolve("log")).hasContent("mine: hello");
    }

    @Test
    void fallsBackToStderrWhenUserConfigurationIsInvalid(@TempDir Path directory) throws IOException {
        LogSetup.apply(context, LogFormat.TEXT, Files.writeString(directory.resolve("logback.xml"), "<configuration"));
        AsyncAppender queue = (AsyncAppender) context.getLogger("ROOT").getAppender("log");
        assertThat(queue.iteratorForAppenders().next()).isInstanceOf(ConsoleAppender.class);
        context.stop();
    }

    @Test
    void dropsAndCountsLinesInsteadOfBlocking() throws InterruptedException {
        CountDownLatch unblock = new CountDownLatch(1);
        long before = LogSetup.droppedLines();
        Logger logger = logger(new BlockingStream(unblock));
        LogSetup.installSafeguards(context);
        int lines = 3 * LogSetup.QUEUE_CAPACITY;
        Thread logging = Thread.ofPlatform()
                .start(() -> IntStream.range(0, lines).forEach(i -> logger.info(LogRateLimiter.ALWAYS, "line {}", i)));
        assertThat(logging.join(Duration.ofMinutes(1))).isTrue();
        long dropped = LogSetup.droppedLines() - before;
        assertThat(dropped).isPositive();
        unblock.countDown();
        await().until(() -> text().lines().count() == lines - dropped);
        context.stop();
    }

    @Test
    void rateLimitsEachFormatSeparatelyAndLogsSummary() {
        // The clock stands still, so a period ends only when the test runs its timer. The keys are the delays.
        Map<Long, Runnable> timers = new HashMap<>();
        context.addTurboFilter(new LogRateLimiter(() -> 0, (task, nanos) -> timers.put(nanos, task)));
        Logger logger = logger(written);
        // Interleave a flood of 5000 lines, 10 lines of another format, and 500 lines that are exempt from the limit.
        for (int i = 1; i <= 5_000; i++) {
            logger.warn("a stranger says {}", i);
            if (i % 500 == 0) {
                logger.info("another kind {}", i);
            }
            if (i <= 500) {
                logger.info(LogRateLimiter.ALWAYS, "({}) Entering {} STATE", "VI_" + i, "MASTER");
            }
        }

        // End the first period. Of the flood, MAX_LINES (100) have passed and 4900 were suppressed.
        timers.remove(LogRateLimiter.FIRST_PERIOD_NANOS).run();
        assertThat(text().lines().filter(line -> line.matches(".*Z WARN  a stranger says \\d+")))
                .hasSize(LogRateLimiter.MAX_LINES);
        assertThat(text().lines().filter(line -> line.contains("another kind"))).hasSize(10);
        assertThat(text().lines().filter(line -> line.contains("Entering MASTER STATE")))
                .hasSize(500);
        assertThat(text())
                .contains("WARN  4900 similar messages were suppressed; the last one was: a stranger says 5000\n");

        // Exceed the limit again, by one line.
        IntStream.rangeClosed(0, LogRateLimiter.MAX_LINES).forEach(i -> logger.warn("a stranger says {}", i));
        assertThat(timers)
                .as("the next period is twice as long")
                .containsOnlyKeys(2 * LogRateLimiter.FIRST_PERIOD_NANOS);
    }

    @Test
    void truncatesLongLines() {
        logger(written).warn("it answers {}", "x".repeat(1 << 20), new IOException("y".repeat(1 << 20)));
        // The limit is 2000 characters, plus the time and the level.
        assertThat(text().lines()).isNotEmpty().allMatch(line -> line.length() < 2_100);
    }

    @BeforeEach
    void startContext() {
        context.setMDCAdapter(new LogbackMDCAdapter());
        context.start();
    }

    private Logger logger(OutputStream output) {
        return logger(output, LogEncoders.text(context));
    }

    private Logger logger(OutputStream output, Encoder<ILoggingEvent> encoder) {
        OutputStreamAppender<ILoggingEvent> appender = new OutputStreamAppender<>();
        appender.setContext(context);
        appender.setEncoder(encoder);
        appender.setOutputStream(output);
        appender.start();
        Logger logger = context.getLogger("test");
        logger.setLevel(Level.INFO);
        logger.addAppender(appender);
        return logger;
    }

    private String text() {
        return written.toString(StandardCharsets.UTF_8);
    }

    /** A stream whose writes block until the latch is released. */
    private final class BlockingStream extends OutputStream {
        private final CountDownLatch unblock;

        BlockingStream(CountDownLatch unblock) {
            this.unblock = unblock;
        }

        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            try {
                unblock.await();
            } catch (InterruptedException e) {
                throw new UncheckedIOException(new IOException(e));
            }
            written.write(bytes, offset, length);
        }
    }
}
