package dev.holdfast.agent.findings;

import dev.holdfast.swarm.core.cluster.Excerpt;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The text of a catalog entry, into which the values of a {@link Finding} are filled. For example:
 *
 * <pre>
 * title: {subject} cannot reach {hosts|and}
 * detail if since: The last reply arrived at {since}.
 * step each hosts: ping {hosts}
 * </pre>
 *
 * With the subject cube01, the hosts cube02 and cube03, and no value for {@code since}, this yields the title "cube01
 * cannot reach cube02 and cube03", no detail, and one ping command for each of the two hosts.
 *
 * <p>Each line of an entry has the form {@code PART: TEXT}, where the part is one of {@link Part}. Before the colon,
 * {@code if NAME} or {@code unless NAME} makes the line depend on whether the finding has that value, and
 * {@code each NAME} repeats the line for each item of that list, together with the corresponding items of other lists.
 * The line {@code when NAME:} begins a variant for findings that have that value. Only the first variant that applies is
 * used. It replaces the parts that it mentions, and a part with an empty text removes the default one.
 *
 * <p>The text may contain these placeholders:
 *
 * <ul>
 *   <li><code>{name}</code> is a value, or a list with commas. A missing value appears as {@code NAME}.
 *   <li><code>{name|and}</code> and <code>{name|or}</code> are lists as in a sentence. Any other text after the bar
 *       is the separator.
 *   <li><code>{name|is/are}</code> is the first word for one item or the number 1, and otherwise the second.
 *   <li><code>{--option name}</code> is the option with its argument, once for each item.
 * </ul>
 */
final class Wording {
    /** The parts of the text. */
    enum Part {
        /** A short statement without a final period that makes sense on any host. The first line that applies wins. */
        TITLE,
        /** The sentences that follow the title. */
        DETAIL,
        /** One step of the remedy: an instruction, or a command with an optional comment. */
        STEP,
        /** What replaces a risky procedure wherever it is read late, or on another host; see {@link Finding#remedy}. */
        SUMMARY,
        /** The title of the notification while a lost quorum is not recovered unless a person acts. */
        BLOCKED,
        /** The title of the notification while Holdfast is handling the problem by itself. */
        HANDLED,
        /** Like the title, for the confirmed end of the problem. */
        RESOLVED
    }

    private static final String DEFAULT_VARIANT = "";

    private static final Pattern LINE =
            Pattern.compile("(?<part>\\w+)(?: (?<keyword>if|unless|each) (?<name>\\w+))?: ?(?<text>.*)");
    private static final Pattern VARIANT = Pattern.compile("when (\\w+):");

    /** This includes the preceding space, which must disappear together with an option that has no items. */
    private static final Pattern PLACEHOLDER =
            Pattern.compile("(?<space> ?)\\{(?:(?<option>--[\\w-]+) )?(?<name>\\w+)(?:\\|(?<style>[^}]+))?}");

    private static final Pattern NUMBER_OTHER_THAN_ONE = Pattern.compile("[02-9]|\\d{2,}");

    /** A word that means nothing to a shell, and that no program mistakes for an option. */
    private static final Pattern PLAIN_WORD = Pattern.compile("[\\w/][\\w/.:,=@%+-]{0,254}");

    /** An argument that needs quotes, but that could not start a command or an expansion even without them. */
    private static final Pattern QUOTABLE = Pattern.compile("[\\p{L}\\w/\\[][\\p{L}\\w/.:,=@%+\\[\\] -]{0,254}");

    /** The values that are steps themselves. They never come from another host; see {@link Finding#asRemote}. */
    private static final List<String> TRUSTED = List.of(Finding.COMMANDS, Advice.FOR_FORCE, Advice.FOR_REPAIR);

    /** These limits bound the text for a finding from another host. */
    private static final int MAX_LINES = 50;

    private static final int MAX_LINE_LENGTH = 3_000;

    /** One line of an entry. The keyword and its name are empty if the line has no condition. */
    private record Line(String variant, Part part, String keyword, String name, String text) {}

    private final List<Line> lines = new ArrayList<>();

    /**
     * Parses the text of an entry.
     *
     * @throws IllegalArgumentException if a line is malformed
     */
    Wording(String entry) {
        String variant = DEFAULT_VARIANT;
        for (String text : entry.lines().filter(line -> !line.isBlank()).toList()) {
            Matcher header = VARIANT.matcher(text);
            Matcher line = LINE.matcher(text);
            if (header.matches()) {
                variant = header.group(1);
            } else if (line.matches()) {
                Part part = Part.valueOf(line.group("part").toUpperCase(Locale.ROOT));
                lines.add(new Line(variant, part, group(line, "keyword"), group(line, "name"), line.group("text")));
            } else {
                throw new IllegalArgumentException("expected 'PART [if|unless|each NAME]: TEXT', but found: " + text);
            }
        }
    }

    /** Returns the lines of one part. {@code values} returns the items of a value, or none if it is missing. */
    List<String> render(Part part, Function<String, List<String>> values) {
        String variant = lines.stream()
                .map(Line::variant)
                .filter(name -> !values.apply(name).isEmpty())
                .findFirst()
                .orElse(DEFAULT_VARIANT);
        List<Line> ofVariant = linesOf(variant, part);
        List<Line> chosen = ofVariant.isEmpty() ? linesOf(DEFAULT_VARIANT, part) : ofVariant;
        return chosen.stream()
                .flatMap(line -> expand(line, values))
                .filter(text -> !text.isEmpty())
                .limit(MAX_LINES)
                .map(text -> text.length() <= MAX_LINE_LENGTH ? text : text.substring(0, MAX_LINE_LENGTH) + "...")
                .toList();
    }

    private List<Line> linesOf(String variant, Part part) {
        return lines.stream()
                .filter(line -> line.variant().equals(variant) && line.part() == part)
                .toList();
    }

    private static Stream<String> expand(Line line, Function<String, List<String>> values) {
        int count = Excerpt.withoutRemainder(values.apply(line.name())).size();
        return switch (line.keyword()) {
            case "each" ->
                IntStream.range(0, count).mapToObj(index -> fill(line, name -> itemAt(index, values.apply(name))));
            case "if" -> count > 0 ? Stream.of(fill(line, values)) : Stream.empty();
            case "unless" -> count == 0 ? Stream.of(fill(line, values)) : Stream.empty();
            default -> Stream.of(fill(line, values));
        };
    }

    /** Returns one item of a list. A value with fewer items, such as the subject, is the same in every repetition. */
    private static List<String> itemAt(int index, List<String> items) {
        return index < items.size() ? List.of(items.get(index)) : items;
    }

    private static String fill(Line line, Function<String, List<String>> values) {
        return PLACEHOLDER.matcher(line.text()).replaceAll(placeholder -> {
            String name = placeholder.group("name");
            boolean mayBePasted = line.part() == Part.STEP || line.part() == Part.SUMMARY;
            List<String> items = mayBePasted && !TRUSTED.contains(name)
                    ? Excerpt.withoutRemainder(values.apply(name)).stream()
                            .map(item -> forShell(item, name))
                            .toList()
                    : values.apply(name);
            String option = group(placeholder, "option");
            return Matcher.quoteReplacement(
                    option.isEmpty()
                            ? placeholder.group("space") + format(items, name, group(placeholder, "style"))
                            : items.stream()
                                    .map(item -> " " + option + " " + item)
                                    .collect(Collectors.joining()));
        });
    }

    /**
     * Makes a value safe for a remedy. People paste remedies into a root shell, and a value may come from a compromised
     * host or from a container's label. A suspicious value is replaced with its name, for the reader to fill in.
     */
    static String forShell(String value, String name) {
        if (PLAIN_WORD.matcher(value).matches()) {
            return value;
        }
        return QUOTABLE.matcher(value).matches() ? "'" + value + "'" : asPlaceholder(name);
    }

    /** Turns a name such as {@code unusedSubnet} into {@code UNUSED_SUBNET}. */
    private static String asPlaceholder(String name) {
        return name.replaceAll("(?=\\p{Upper})", "_").toUpperCase(Locale.ROOT);
    }

    private static String format(List<String> items, String name, String style) {
        int slash = style.indexOf('/');
        if (slash >= 0) {
            boolean isOne = items.size() == 1
                    && !NUMBER_OTHER_THAN_ONE.matcher(items.getFirst()).matches();
            return isOne ? style.substring(0, slash) : style.substring(slash + 1);
        }
        if (items.size() < 2) {
            return items.isEmpty() ? asPlaceholder(name) : items.getFirst();
        }
        // A truncated list already ends with "and N more".
        boolean isTruncated = Excerpt.withoutRemainder(items).size() < items.size();
        return switch (isTruncated && style.matches("and|or") ? "" : style) {
            case "" -> String.join(", ", items);
            case "and", "or" ->
                String.join(", ", items.subList(0, items.size() - 1)) + " " + style + " " + items.getLast();
            default -> String.join(style, items);
        };
    }

    private static String group(MatchResult match, String name) {
        return Optional.ofNullable(match.group(name)).orElse("");
    }
}
