package dev.holdfast.agent.findings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigValue;
import dev.holdfast.swarm.core.cluster.Excerpt;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The message of a catalog entry, into which the values of a {@link Finding} are filled. For example:
 *
 * <pre>
 * title = "{subject} cannot reach {hosts|and}"
 * detail = { if = since, text = "The last reply arrived at {since}." }
 * steps = [
 *   "Check the network."
 *   { each = hosts, command = "ping {hosts}", comment = "on {subject}" }
 * ]
 * variants = [{ when = isolated, title = "{subject} is isolated", steps = [] }]
 * </pre>
 *
 * Each {@link Part} is a line or a list of lines, and a string is short for a line that only has a {@code text}. With
 * {@code if} or {@code unless}, a line depends on whether the finding has that value. {@code each} repeats it for each
 * item of that list, together with the corresponding items of other lists. A {@link Step} can also have a
 * {@code command} and a {@code comment}, or it can {@code insert} the steps of {@code forceAdvice},
 * {@code repairAdvice} or {@code commands}. Commands are written for the package installation.
 *
 * <p>The first variant whose {@code when} value the finding has replaces the parts that it mentions.
 *
 * <p>Besides the values that the detecting code has added, there are the {@code subject}, the {@code host} that
 * reported the finding, and the flags {@code remote} and {@code outage}. A line may contain these placeholders:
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
    /** The parts of a message, whose keys in an entry are their names in lowercase. */
    enum Part {
        /** A short statement without a final period that makes sense on any host. The first line that applies wins. */
        TITLE,
        /** The sentences that follow the title. */
        DETAIL,
        /** The remedy. */
        STEPS,
        /** What replaces a risky procedure wherever it is read late, or on another host; see {@link Finding#remedy}. */
        SUMMARY,
        /** The title of the notification while a lost quorum is not recovered unless a person acts. */
        BLOCKED,
        /** The title of the notification while Holdfast is handling the problem by itself. */
        HANDLED,
        /** Like the title, for the confirmed end of the problem. */
        RESOLVED
    }

    private static final Set<String> LINE_KEYS = Set.of("if", "unless", "each", "text", "command", "comment", "insert");

    /** This includes the preceding space, which must disappear together with an option that has no items. */
    private static final Pattern PLACEHOLDER =
            Pattern.compile("(?<space> ?)\\{(?:(?<option>--[\\w-]+) )?(?<name>\\w+)(?:\\|(?<style>[^}]+))?}");

    private static final Pattern NUMBER_OTHER_THAN_ONE = Pattern.compile("[02-9]|\\d{2,}");

    /** A word that means nothing to a shell, and that no program mistakes for an option. */
    private static final Pattern PLAIN_WORD = Pattern.compile("[\\w/][\\w/.:,=@%+-]{0,254}");

    /** An argument that needs quotes, but that could not start a command or an expansion even without them. */
    private static final Pattern QUOTABLE = Pattern.compile("[\\p{L}\\w/\\[][\\p{L}\\w/.:,=@%+\\[\\] -]{0,254}");

    /** These limits bound the text for a finding from another host. */
    private static final int MAX_LINES = 50;

    private static final int MAX_LINE_LENGTH = 3_000;

    /** One line of a part, with the keys that its entry gives it. */
    private record Line(Map<String, String> fields) {
        static Line of(ConfigValue value) {
            if (!(value instanceof ConfigObject object)) {
                return new Line(Map.of("text", value.unwrapped().toString()));
            }
            if (!LINE_KEYS.containsAll(object.keySet())) {
                throw new ConfigException.BadValue(
                        value.origin(), String.join(", ", new TreeSet<>(object.keySet())), "unknown key");
            }
            return new Line(
                    object.keySet().stream().collect(Collectors.toMap(key -> key, object.toConfig()::getString)));
        }

        String get(String key) {
            return fields.getOrDefault(key, "");
        }

        /** Returns the values for each time that the line is shown. */
        List<Values> occurrences(Values values) {
            if (fields.containsKey("each")) {
                return IntStream.range(0, values.count(get("each")))
                        .<Values>mapToObj(index -> name -> itemAt(index, values.itemsOf(name)))
                        .toList();
            }
            if (fields.containsKey("if") && values.count(get("if")) == 0) {
                return List.of();
            }
            if (fields.containsKey("unless") && values.count(get("unless")) > 0) {
                return List.of();
            }
            return List.of(values);
        }
    }

    /** The values of a finding. */
    interface Values {
        /** Returns the items of a value, or none if the finding does not have it. */
        List<String> itemsOf(String name);

        default int count(String name) {
            return Excerpt.withoutRemainder(itemsOf(name)).size();
        }

        /** Returns a view of the values that is safe to use in a remedy; see {@link Wording#forShell}. */
        default Values forRemedy() {
            return name -> Excerpt.withoutRemainder(itemsOf(name)).stream()
                    .map(item -> forShell(item, name))
                    .toList();
        }
    }

    private final Map<Part, List<Line>> defaults;
    private final Map<String, Map<Part, List<Line>>> variants = new LinkedHashMap<>();

    Wording(Config entry) {
        defaults = readParts(entry);
        if (entry.hasPath("variants")) {
            entry.getConfigList("variants")
                    .forEach(variant -> variants.put(variant.getString("when"), readParts(variant)));
        }
    }

    private static Map<Part, List<Line>> readParts(Config message) {
        Map<Part, List<Line>> parts = new EnumMap<>(Part.class);
        for (Part part : Part.values()) {
            ConfigValue value = message.root().get(part.name().toLowerCase(Locale.ROOT));
            if (value != null) {
                List<ConfigValue> lines = value instanceof ConfigList list ? list : List.of(value);
                parts.put(part, lines.stream().map(Line::of).toList());
            }
        }
        return parts;
    }

    /** Returns the lines of a part other than the steps. */
    List<String> render(Part part, Values values) {
        Values shown = part == Part.SUMMARY ? values.forRemedy() : values;
        return linesOf(part, values).stream()
                .flatMap(line -> line.occurrences(shown).stream().map(items -> fill(line.get("text"), items)))
                .filter(text -> !text.isEmpty())
                .limit(MAX_LINES)
                .toList();
    }

    /**
     * Returns the steps of the remedy.
     *
     * @param insertions returns the steps that a line inserts, by name. They must not come from another host
     */
    List<Step> steps(Values values, Function<String, List<Step>> insertions) {
        List<Step> steps = new ArrayList<>();
        for (Line line : linesOf(Part.STEPS, values)) {
            for (Values items : line.occurrences(values.forRemedy())) {
                String comment = fill(line.get("comment"), items);
                if (line.get("insert").isEmpty()) {
                    steps.add(new Step(fill(line.get("text"), items), fill(line.get("command"), items), comment));
                    continue;
                }
                List<Step> inserted = insertions.apply(line.get("insert"));
                if (!inserted.isEmpty()) {
                    steps.addAll(inserted.subList(0, inserted.size() - 1));
                    steps.add(inserted.getLast().withComment(comment));
                }
            }
        }
        return steps.stream().limit(MAX_LINES).toList();
    }

    private List<Line> linesOf(Part part, Values values) {
        List<Line> lines = defaults.getOrDefault(part, List.of());
        for (var variant : variants.entrySet()) {
            if (!values.itemsOf(variant.getKey()).isEmpty()) {
                return variant.getValue().getOrDefault(part, lines);
            }
        }
        return lines;
    }

    /** Returns one item of a list. A value with fewer items, such as the subject, is the same in every repetition. */
    private static List<String> itemAt(int index, List<String> items) {
        return index < items.size() ? List.of(items.get(index)) : items;
    }

    private static String fill(String template, Values values) {
        String text = PLACEHOLDER.matcher(template).replaceAll(placeholder -> {
            String name = placeholder.group("name");
            List<String> items = values.itemsOf(name);
            String option = group(placeholder, "option");
            return Matcher.quoteReplacement(
                    option.isEmpty()
                            ? placeholder.group("space") + format(items, name, group(placeholder, "style"))
                            : items.stream()
                                    .map(item -> " " + option + " " + item)
                                    .collect(Collectors.joining()));
        });
        return text.length() <= MAX_LINE_LENGTH ? text : text.substring(0, MAX_LINE_LENGTH) + "...";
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
