package dev.holdfast.lab.chaos;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import dev.holdfast.lab.shop.Store;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Summarizes all {@link Episode}s of a chaos test run: how long the recoveries took, and what the agents did. */
final class Summary {

    private final List<Verdict.Kind> verdicts = new ArrayList<>();
    private final List<Checker.Report> passed = new ArrayList<>();
    private final List<Duration> forceDelays = new ArrayList<>();
    private final List<JournalEntry> operations = new ArrayList<>();
    private int harmful;

    void addVerdict(Verdict.Kind verdict) {
        verdicts.add(verdict);
    }

    /** Adds the measurements of an episode that ran to its end. */
    void addMeasurements(Episode episode, Checker.Report report, List<JournalEntry> episodeOperations) {
        if (report.violations().isEmpty()) {
            passed.add(report);
        }
        if (report.violations().stream().anyMatch(Violation.Harm.class::isInstance)) {
            harmful++;
        }
        forceDelays.addAll(episode.forceDelays());
        operations.addAll(episodeOperations);
    }

    int count(Verdict.Kind verdict) {
        return Collections.frequency(verdicts, verdict);
    }

    String format() {
        return formatTimes() + "\n" + formatOperations() + "\n"
                + "Episodes: %d passed, %d with a known Docker fault, %d with a documented race, %d failed. In this run, %d harmed data.\n"
                        .formatted(
                                count(Verdict.Kind.PASSED),
                                count(Verdict.Kind.KNOWN_DOCKER_FAULT),
                                count(Verdict.Kind.DOCUMENTED_RACE),
                                count(Verdict.Kind.FAILED),
                                harmful);
    }

    /** Omits the recovery times and outages of episodes with violations, which may only reflect the checker's timeout. */
    private String formatTimes() {
        StringBuilder table = new StringBuilder(formatRow("Time in seconds", "count", "min", "median", "max"));
        table.append(formatTimes("last fault to forced recovery", forceDelays.stream()));
        table.append(formatTimes("last step to healthy cluster", passed.stream().map(Checker.Report::recovery)));
        for (Store store : Store.values()) {
            table.append(formatTimes(
                    store.service() + " outage per episode",
                    passed.stream().map(report -> report.outages().getOrDefault(store, Duration.ZERO))));
        }
        return table.toString();
    }

    private static String formatTimes(String name, Stream<Duration> times) {
        List<Long> seconds = times.map(Duration::toSeconds).sorted().toList();
        if (seconds.isEmpty()) {
            return formatRow(name, 0, "-", "-", "-");
        }
        long median = (seconds.get((seconds.size() - 1) / 2) + seconds.get(seconds.size() / 2)) / 2;
        return formatRow(name, seconds.size(), seconds.getFirst(), median, seconds.getLast());
    }

    private static String formatRow(String name, Object count, Object min, Object median, Object max) {
        return "%-30s %6s %6s %6s %6s\n".formatted(name, count, min, median, max);
    }

    private String formatOperations() {
        Map<String, Map<String, Long>> resultsByRow = operations.stream()
                .collect(groupingBy(
                        entry -> "%-16s %-28s".formatted(entry.action(), entry.reason()),
                        TreeMap::new,
                        groupingBy(JournalEntry::result, TreeMap::new, counting())));
        StringBuilder table = new StringBuilder("%-16s %-28s %s\n".formatted("Action", "Reason", "Results"));
        resultsByRow.forEach((row, results) -> table.append(results.entrySet().stream()
                .map(result -> result.getValue() + " " + result.getKey())
                .collect(joining(", ", row + " ", "\n"))));
        return table.toString();
    }
}
