package dev.holdfast.agent.text;

import dev.holdfast.swarm.core.finding.Finding;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Tables, times and findings for a terminal. */
public final class Layout {
    private Layout() {}

    /** {@return each fault with its remedy, and below it its effects} */
    public static String findings(List<Finding> findings) {
        StringBuilder text = new StringBuilder();
        for (Finding fault : findings) {
            Set<List<String>> told = new HashSet<>();
            text.append(fault.severity().label() + ": " + finding(fault, told));
            fault.effects().forEach(effect -> text.append(("also: " + finding(effect, told)).indent(2)));
        }
        return text.toString();
    }

    private static String finding(Finding found, Set<List<String>> told) {
        return sentence(found) + " [" + found.code().label() + "]\n"
                + (told.add(found.remedy()) ? String.join("\n", found.remedy()).indent(4) : "");
    }

    /** {@return its text, and whose it is} */
    public static String sentence(Finding found) {
        if (found.remote()) {
            return found.host() + " says: " + found.text();
        }
        return found.text().contains(found.host()) || found.subject().equals(Finding.SWARM)
                ? found.text()
                : found.host() + ": " + found.text();
    }

    /** {@return the rows in columns under their heads} */
    public static String table(List<String> heads, Stream<List<String>> body) {
        List<List<String>> rows = Stream.concat(Stream.of(heads), body).toList();
        String format = IntStream.range(0, heads.size())
                .map(column -> rows.stream()
                        .mapToInt(row -> row.get(column).length())
                        .max()
                        .orElseThrow())
                .mapToObj(width -> "%-" + width + "s")
                .collect(Collectors.joining("  "));
        return each(rows, row -> format.formatted(row.toArray()).stripTrailing());
    }

    /** {@return a line for each item} */
    public static <T> String each(List<T> items, Function<T, String> line) {
        return items.stream().map(item -> line.apply(item) + "\n").collect(Collectors.joining());
    }

    /** {@return a line with a title; nothing without a text} */
    public static String line(String title, @Nullable String text) {
        return text == null || text.isEmpty() ? "" : title + text + "\n";
    }

    /** {@return both; nothing without a text} */
    public static String after(String prefix, @Nullable String text) {
        return text == null || text.isEmpty() ? "" : prefix + text;
    }

    public static String bracketed(String text) {
        return text.isEmpty() ? "" : " (" + text + ")";
    }

    /** {@return the counts above zero, by name} */
    public static String counts(Map<String, Long> counts) {
        return counts.entrySet().stream()
                .filter(entry -> entry.getValue() > 0)
                .map(entry -> entry.getKey() + " " + entry.getValue())
                .collect(Collectors.joining(", "));
    }

    /** {@return a number of seconds in the unit that fits best, for example "12 min"} */
    public static String span(long seconds) {
        if (seconds < 7_200) {
            return seconds < 60 ? Math.max(0, seconds) + " s" : seconds / 60 + " min";
        }
        return seconds < 172_800 ? seconds / 3_600 + " h" : seconds / 86_400 + " days";
    }

    /** Returns a duration in its two largest units, for example "1 min 10 s". */
    public static String duration(Duration time) {
        if (time.toHours() > 0) {
            return time.toHours() + " h " + time.toMinutesPart() + " min";
        }
        return (time.toMinutes() > 0 ? time.toMinutes() + " min " : "") + time.toSecondsPart() + " s";
    }

    /** Returns the names as in a sentence, for example "a, b and c". */
    public static String and(List<String> names) {
        if (names.size() < 2) {
            return String.join("", names);
        }
        return String.join(", ", names.subList(0, names.size() - 1)) + " and " + names.getLast();
    }

    /** {@return the age, and the time in the reader's time zone} */
    public static String ago(Instant then, Clock clock) {
        return span(then.until(clock.instant()).toSeconds()) + " ago (" + localTime(then, clock) + ")";
    }

    /** {@return the time, with the date unless it is today} */
    public static String localTime(Instant instant, Clock clock) {
        ZonedDateTime time = instant.truncatedTo(ChronoUnit.SECONDS).atZone(clock.getZone());
        return (time.toLocalDate().equals(LocalDate.now(clock)) ? "" : time.toLocalDate() + " ")
                + time.format(DateTimeFormatter.ISO_LOCAL_TIME);
    }

    /** {@return the time in whole seconds; nothing for null} */
    public static String utc(@Nullable Instant instant) {
        return instant == null ? "" : instant.truncatedTo(ChronoUnit.SECONDS).toString();
    }
}
