package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The measured impact of an attack on the agent that it targets.
 *
 * @param advertisements the number of advertisements that the agent sent
 * @param longestGap the longest time between two advertisements
 * @param longestOwnGap the same, without the time for which the machine itself stalled, if that was measured
 * @param stallsExplainFailover whether the machine stalled for so long that an advertisement was overdue
 * @param megabytes the peak resident memory
 * @param processors the average number of cores that the agent used
 * @param slowestAnswer the slowest response from {@code /healthz}
 * @param unanswered how often {@code /healthz} did not respond with 200
 * @param logLines the number of lines that the agent logged
 * @param reconnectTime how long a restarted peer takes until the two agents are connected again
 */
record AttackCost(
        long advertisements,
        Duration longestGap,
        Duration longestOwnGap,
        boolean stallsExplainFailover,
        long megabytes,
        double processors,
        Duration slowestAnswer,
        int unanswered,
        int logLines,
        Duration reconnectTime) {

    /** The heap of 76 MB plus the JVM's overhead. */
    private static final long MAX_MEGABYTES = 200;

    private static final double TICKS_PER_SECOND = 100;

    /** The time between two advertisements, with and without the machine's stalls. */
    private record Gap(Duration length, Duration ownLength) {
        /** At an interval of 100 ms, such a stall can cause a failover, after which the agent rightly waits as BACKUP. */
        boolean isOverdueByStalls() {
            return length.minus(ownLength).toMillis() >= 200;
        }
    }

    /** Measures the agent, which must be MASTER, from the first packet of the attack, while its code is still cold. */
    static AttackCost of(Lab lab, AgentProcess agent, Runnable beginAttack, Duration length, boolean withStalls) {
        int linesBefore = agent.process().lines().size();
        long megabytes = 0;
        long slowest = 0;
        int unanswered = 0;
        Optional<StallMeter> meter = withStalls ? Optional.of(new StallMeter(agent.host())) : Optional.empty();
        try (Sniffer sniffer = lab.sniffAdvertisementsOf(agent.host())) {
            waitFor("an advertisement before the attack")
                    .until(() -> !sniffer.advertisements().isEmpty());
            beginAttack.run();
            long ticksBefore = cpuTicks(agent);
            long start = System.nanoTime();
            while (System.nanoTime() - start < length.toNanos()) {
                long asked = System.nanoTime();
                if (agent.httpStatus("/healthz") != 200) {
                    unanswered++;
                }
                slowest = Math.max(slowest, System.nanoTime() - asked);
                megabytes = Math.max(megabytes, residentMegabytes(agent));
            }
            double seconds = (System.nanoTime() - start) / 1e9;
            double processors = (cpuTicks(agent) - ticksBefore) / TICKS_PER_SECOND / seconds;
            Instant end = Instant.now();
            waitFor("an advertisement after the attack")
                    .until(() -> sniffer.advertisements().stream()
                            .anyMatch(advertisement -> advertisement.at().isAfter(end)));
            List<Instant> times = sniffer.advertisements().stream()
                    .map(Sniffer.Advertisement::at)
                    .toList();
            Stalls stalls = meter.map(StallMeter::stop).orElse(Stalls.NONE);
            List<Gap> gaps = IntStream.range(1, times.size())
                    .mapToObj(i -> new Gap(
                            times.get(i - 1).until(times.get(i)), stalls.runningTime(times.get(i - 1), times.get(i))))
                    .toList();
            return new AttackCost(
                    times.size(),
                    longest(gaps.stream().map(Gap::length)),
                    longest(gaps.stream()
                            .filter(gap -> !gap.isOverdueByStalls())
                            .map(Gap::ownLength)),
                    gaps.stream().anyMatch(Gap::isOverdueByStalls),
                    megabytes,
                    processors,
                    Duration.ofNanos(slowest),
                    unanswered,
                    agent.process().lines().size() - linesBefore,
                    Duration.ZERO);
        }
    }

    private static Duration longest(Stream<Duration> durations) {
        return durations.max(Comparator.naturalOrder()).orElseThrow();
    }

    AttackCost withReconnectTime(Duration after) {
        return new AttackCost(
                advertisements,
                longestGap,
                longestOwnGap,
                stallsExplainFailover,
                megabytes,
                processors,
                slowestAnswer,
                unanswered,
                logLines,
                after);
    }

    /** Asserts that the agent kept responding, with bounded memory and logging. */
    void assertAcceptable() {
        assertThat(this).satisfies(cost -> {
            assertThat(cost.megabytes()).isLessThan(MAX_MEGABYTES);
            assertThat(cost.unanswered()).isZero();
            assertThat(cost.logLines()).isLessThan(200);
        });
    }

    private static long cpuTicks(AgentProcess agent) {
        String stat = read(agent, "stat");
        // Skip the program name, which may contain spaces.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
    }

    private static long residentMegabytes(AgentProcess agent) {
        return read(agent, "status")
                .lines()
                .filter(line -> line.startsWith("VmRSS:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) / 1024)
                .sum();
    }

    private static String read(AgentProcess agent, String file) {
        try {
            return Files.readString(
                    Path.of("/proc", Long.toString(agent.process().pid()), file));
        } catch (IOException e) {
            throw new UncheckedIOException("the agent has ended: " + agent.log(), e);
        }
    }

    /** Formats the measurements as a row of a Markdown table. */
    String row(String attack) {
        return String.format(
                Locale.ROOT,
                "| %s | %d ms | %d ms | %d MB | %.2f | %d ms | %d | %.1f s |%n",
                attack,
                longestGap.toMillis(),
                longestOwnGap.toMillis(),
                megabytes,
                processors,
                slowestAnswer.toMillis(),
                logLines,
                reconnectTime.toMillis() / 1e3);
    }

    @Override
    public String toString() {
        return String.format(
                Locale.ROOT,
                "%d advertisements, gap %d ms (%d ms without stalls), %d MB, %.2f processors, slowest answer %d ms, %d unanswered, %d lines of log, back after %d ms",
                advertisements,
                longestGap.toMillis(),
                longestOwnGap.toMillis(),
                megabytes,
                processors,
                slowestAnswer.toMillis(),
                unanswered,
                logLines,
                reconnectTime.toMillis());
    }
}
