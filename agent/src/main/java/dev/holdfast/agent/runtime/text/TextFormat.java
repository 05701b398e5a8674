package dev.holdfast.agent.runtime.text;

import dev.holdfast.agent.findings.Finding;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Formats tables, lists, durations, times and findings as plain text for the command line and for alerts. */
public final class TextFormat {

    private TextFormat() {}

    /** Formats each finding with its recommended action, followed by the findings that it has caused, indented. */
    public static String findings(List<Finding> findings) {
        return format(findings, (_, _) -> true);
    }

    /**
     * Like {@link #findings}, but collapses the resulting findings ("effects") that tell the operator nothing more than
     * their cause does into one line, such as "2 related problems".
     */
    public static String foldedFindings(List<Finding> findings) {
        return format(findings, Finding::leavesVisible);
    }

    private static String format(List<Finding> findings, BiPredicate<Finding, Finding> showsEffect) {
        StringBuilder text = new StringBuilder();
        for (Finding cause : findings) {
            Set<List<String>> printed = new HashSet<>();
            text.append(cause.severity().label() + ": " + formatFinding(cause, printed));
            List<Finding> shown = cause.effects().stream()
                    .filter(effect -> showsEffect.test(cause, effect))
                    .toList();
            shown.forEach(effect -> text.append(("also: " + formatFinding(effect, printed)).indent(2)));
            int folded = cause.effects().size() - shown.size();
            if (folded > 0) {
                text.append("  " + folded + (folded == 1 ? " related problem" : " related problems")
                        + HostCommands.adapt(" (see holdfast status --verbose)\n"));
            }
        }
        return text.toString();
    }

    /** Formats one finding, omitting a detail or recommended action that is already in {@code printed}. */
    private static String formatFinding(Finding finding, Set<List<String>> printed) {
        String source = finding.remote() ? ", reported by " + finding.host().orElseThrow() : "";
        String body = Stream.of(finding.detail().stream().toList(), finding.remedy())
                .map(lines -> HostCommands.adapt(lines, finding))
                .filter(printed::add)
                .flatMap(List::stream)
                .collect(Collectors.joining("\n"));
        return finding.title() + " [" + finding.code().label() + source + "]\n" + body.indent(4);
    }

    /** Formats a table with left-aligned columns. */
    public static String table(List<String> headers, Stream<List<String>> body) {
        List<List<String>> rows = Stream.concat(Stream.of(headers), body).toList();
        String format = IntStream.range(0, headers.size())
                .map(column -> rows.stream()
                        .mapToInt(row -> row.get(column).length())
                        .max()
                        .orElseThrow())
                .mapToObj(width -> "%-" + width + "s")
                .collect(Collectors.joining("  "));
        return lines(rows, row -> format.formatted(row.toArray()).stripTrailing());
    }

    /** Formats each item on its own line. */
    public static <T> String lines(List<T> items, Function<T, String> line) {
        return items.stream().map(item -> line.apply(item) + "\n").collect(Collectors.joining());
    }

    /** Returns the title and the text as one line, or an empty string if there is no text. */
    public static String lineIfPresent(String title, String text) {
        return text.isEmpty() ? "" : title + text + "\n";
    }

    public static String lineIfPresent(String title, Optional<String> text) {
        return lineIfPresent(title, text.orElse(""));
    }

    /** Returns the prefix and the text, or an empty string if there is no text. */
    public static String prefixIfPresent(String prefix, String text) {
        return text.isEmpty() ? "" : prefix + text;
    }

    public static String prefixIfPresent(String prefix, Optional<String> text) {
        return prefixIfPresent(prefix, text.orElse(""));
    }

    /** Returns the text in parentheses after a space, or an empty string if the text is empty. */
    public static String parenthesized(String text) {
        return text.isEmpty() ? "" : " (" + text + ")";
    }

    public static String parenthesized(Optional<String> text) {
        return parenthesized(text.orElse(""));
    }

    /** Lists the counts that are above zero, for example "sent 3, lost 1". */
    public static String counts(Map<String, Long> counts) {
        return counts.entrySet().stream()
                .filter(entry -> entry.getValue() > 0)
                .map(entry -> entry.getKey() + " " + entry.getValue())
                .collect(Collectors.joining(", "));
    }

    /** Formats a number of seconds in a single unit, rounded down, for example "12 min". */
    public static String roughDuration(long seconds) {
        Duration duration = Duration.ofSeconds(Math.max(0, seconds));
        if (duration.toMinutes() < 1) {
            return duration.toSeconds() + " s";
        }
        if (duration.toHours() < 2) {
            return duration.toMinutes() + " min";
        }
        if (duration.toDays() < 2) {
            return duration.toHours() + " h";
        }
        return duration.toDays() + " days";
    }

    /** Returns a duration in its two largest units, for example "1 min 10 s". */
    public static String duration(Duration time) {
        if (time.toHours() > 0) {
            return time.toHours() + " h " + time.toMinutesPart() + " min";
        }
        if (time.toMinutes() > 0) {
            return time.toMinutes() + " min" + (time.toSecondsPart() > 0 ? " " + time.toSecondsPart() + " s" : "");
        }
        return time.toSecondsPart() + " s";
    }

    /** Returns a short duration in seconds with one decimal, for example "3.6 s". */
    public static String preciseSeconds(Duration time) {
        return String.format(Locale.ROOT, "%.1f s", time.toMillis() / 1e3);
    }

    /** Turns a clause into a sentence, with a capital letter and a final period. */
    public static String sentence(String clause) {
        return clause.isEmpty() ? "" : Character.toUpperCase(clause.charAt(0)) + clause.substring(1) + ".";
    }

    /** Returns the names as in a sentence, for example "a, b and c". */
    public static String joinWithAnd(List<String> names) {
        if (names.size() < 2) {
            return String.join("", names);
        }
        return String.join(", ", names.subList(0, names.size() - 1)) + " and " + names.getLast();
    }

    /** Formats a past instant as its age and its local time, for example "5 min ago (14:03:10 CET)". */
    public static String ago(Instant then, Clock clock) {
        return roughDuration(then.until(clock.instant()).toSeconds()) + " ago (" + localTime(then, clock) + ")";
    }

    /** Formats an instant in the clock's time zone, for example "14:03:10 CET". The date is omitted if it is today. */
    public static String localTime(Instant instant, Clock clock) {
        ZonedDateTime time = instant.truncatedTo(ChronoUnit.SECONDS).atZone(clock.getZone());
        return (time.toLocalDate().equals(LocalDate.now(clock)) ? "" : time.toLocalDate() + " ")
                + time.format(DateTimeFormatter.ISO_LOCAL_TIME) + " " + zoneName(time);
    }

    /** Returns the abbreviation of the time zone, such as "CEST". A host without a configured zone uses "UTC". */
    public static String zoneName(ZonedDateTime time) {
        if (time.getZone().normalized() instanceof ZoneOffset offset) {
            return offset.getTotalSeconds() == 0 ? "UTC" : "UTC" + offset;
        }
        return time.format(DateTimeFormatter.ofPattern("zzz", Locale.US));
    }
}
