package dev.holdfast.agent.monitoring.views;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests the log lines for problems by capturing them with a Logback appender. */
class FindingLogTest {
    @Test
    void logsStartAndEndOfEachProblemOnce() {
        ListAppender<ILoggingEvent> appender = new ListAppender<>();
        Logger logger = (Logger) LoggerFactory.getLogger(FindingLog.class);
        appender.start();
        logger.addAppender(appender);
        logger.setLevel(ch.qos.logback.classic.Level.INFO);
        List<Finding> clusterFindings = List.of(new Finding(FindingCode.TWO_LEADERS, "swarm", "split", ""));
        FindingLog log = new FindingLog();
        try {
            // Twenty polls each: healthy, then with two problems (one of which keeps changing its text), then healthy.
            IntStream.range(0, 20).forEach(_ -> log.update(List.of(), List.of()));
            IntStream.range(0, 20)
                    .forEach(i -> log.update(
                            List.of(new Finding(FindingCode.NODE_DOWN, "b", "down for " + i, "")), clusterFindings));
            IntStream.range(0, 20).forEach(_ -> log.update(List.of(), List.of()));
        } finally {
            logger.detachAppender(appender);
            logger.setLevel(null);
        }
        assertThat(appender.list)
                // The logger is global, so ignore the lines of tests that run in parallel.
                .filteredOn(line ->
                        line.getThreadName().equals(Thread.currentThread().getName()))
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly(
                        "Problem: down for 0. [node-down]",
                        "Problem: split. [two-leaders]",
                        "Problem over: b [node-down]",
                        "Problem over: swarm [two-leaders]");
    }
}
