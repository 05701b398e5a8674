package dev.holdfast.keepalived;

import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.report.Position;
import dev.holdfast.config.text.Durations;
import dev.holdfast.config.text.ShellWords;
import dev.holdfast.keepalived.HoconWriter.Item;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the values of statements as keepalived does, and converts them to HOCON. A method that finds no usable value
 * reports that to {@link Diagnostics} and returns empty. Values that are not validated here are validated when the
 * HOCON is loaded.
 */
final class ValueParser {
    private static final Set<String> TRUE = Set.of("true", "on", "yes");
    private static final Set<String> FALSE = Set.of("false", "off", "no");

    private static final Pattern INTEGER = Pattern.compile("(-?\\d{1,9})(.*)");
    private static final Pattern DECIMAL = Pattern.compile("(-?\\d{1,9}(?:\\.\\d{1,6})?)(.*)");

    private static final Range GARP_RANGE = new Range("0", "999999999", true, "");

    /**
     * The valid range of each numeric keyword. keepalived replaces or ignores a number outside it, and never clamps it.
     */
    private static final Map<String, Range> RANGES = Map.ofEntries(
            Map.entry("priority", new Range("1", "255", false, "100")),
            Map.entry("version", new Range("2", "3", true, "")),
            Map.entry("advert_int", new Range("0.01", "255", false, "1")),
            Map.entry("preempt_delay", new Range("0", "1000", false, "0")),
            Map.entry("unicast_ttl", new Range("1", "255", false, "")),
            Map.entry("down_timer_adverts", new Range("1", "100", true, "")),
            Map.entry("garp_master_delay", GARP_RANGE),
            Map.entry("garp_master_repeat", GARP_RANGE),
            Map.entry("garp_master_refresh", GARP_RANGE),
            Map.entry("garp_master_refresh_repeat", GARP_RANGE),
            Map.entry("garp_lower_prio_delay", GARP_RANGE),
            Map.entry("garp_lower_prio_repeat", GARP_RANGE),
            Map.entry("startup_delay", new Range("0", "4294", true, "")),
            Map.entry("garp_interval", new Range("0", "4294", true, "")),
            Map.entry("gna_interval", new Range("0", "4294", true, "")),
            // Before version 2.3.2, keepalived does not support fractions here, and reads 0.5 as 1.
            Map.entry("interval", new Range("0.01", "4294", true, "1")),
            Map.entry("timeout", new Range("0.01", "4294", true, "")),
            Map.entry("rise", new Range("1", "999999999", true, "1")),
            Map.entry("fall", new Range("1", "999999999", true, "1")));

    private static final int MAX_WEIGHT = 253;
    private static final int MAX_NAME_LENGTH = 64;

    /**
     * The values that keepalived accepts for a number.
     *
     * @param ignoresSuffix whether keepalived ignores text after the digits
     * @param fallback the replacement for an invalid value; empty if the line is ignored
     */
    private record Range(String min, String max, boolean ignoresSuffix, String fallback) {
        /** Returns the number that keepalived uses for the text, or an empty string if it ignores the line. */
        String effectiveValue(String written, Pattern syntax) {
            String text = written.replaceFirst("^\\+", "").replaceFirst("^\\.", "0.");
            // Where keepalived ignores a suffix, it reads a word as 0.
            Matcher number = syntax.matcher(ignoresSuffix && !text.matches("-?\\d.*") ? "0" + text : text);
            if (number.matches() && (ignoresSuffix || number.group(2).isEmpty())) {
                BigDecimal value = new BigDecimal(number.group(1));
                if (value.compareTo(new BigDecimal(min)) >= 0 && value.compareTo(new BigDecimal(max)) <= 0) {
                    return value.toPlainString();
                }
            }
            return fallback;
        }
    }

    private final Diagnostics diagnostics;

    ValueParser(Diagnostics diagnostics) {
        this.diagnostics = diagnostics;
    }

    /** Makes a name safe for logs and metrics; keepalived allows spaces in names. */
    static String name(String original) {
        String name = original.replaceAll("[\\s\\p{Cc}\"'\\\\{}]", "_");
        return name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH));
    }

    /** Reads the single word after a keyword, and drops a trailing comma unless the word is quoted. */
    Optional<String> word(Statement statement, String label) {
        Optional<String> word = verbatim(statement, label);
        return word.map(
                text -> statement.arguments().getFirst().quoted() ? text : withoutComma(text, statement.at(), label));
    }

    /** Reads the single word after a keyword, exactly as written. */
    Optional<String> verbatim(Statement statement, String label) {
        if (hasBlock(statement, label)) {
            return Optional.empty();
        }
        if (statement.arguments().isEmpty()) {
            diagnostics.fault(FaultReason.MISSING, statement.at(), label, "", "a value on the same line");
            return Optional.empty();
        }
        if (statement.arguments().size() > 1) {
            diagnostics.warnNotConverted(statement.at(), label, "has more than one value; only the first is used");
        }
        return Optional.of(statement.arguments().getFirst().text());
    }

    /** Returns whether a statement that takes a value has a block instead, and reports a fault if so. */
    boolean hasBlock(Statement statement, String label) {
        if (statement.block() == null) {
            return false;
        }
        diagnostics.fault(FaultReason.WRONG_TYPE, statement.at(), label, "{...}", "a value, not a block");
        return true;
    }

    /** Returns the statements of a block, and reports a fault if the block is missing. */
    List<Statement> block(Statement statement, String label) {
        if (statement.block() == null) {
            diagnostics.fault(FaultReason.MISSING, statement.at(), label, "", "a block { ... }");
            return List.of();
        }
        if (!statement.arguments().isEmpty()) {
            diagnostics.warnNotConverted(statement.at(), label, "the text before the { is ignored");
        }
        return statement.block();
    }

    /**
     * Returns the entries of a block that is a list. An entry that opens a block of its own is reported and skipped.
     */
    List<Statement> entries(Statement statement, String label) {
        return block(statement, label).stream()
                .filter(entry -> !hasBlock(entry, label))
                .toList();
    }

    /**
     * Reads an optional boolean. A keyword without a value means true, and an unknown value is ignored with a warning.
     */
    Optional<Item> flag(Statement statement, String label) {
        Source source = new Source(statement.at(), label);
        if (statement.arguments().isEmpty()) {
            return hasBlock(statement, label) ? Optional.empty() : Optional.of(new Item("true", source));
        }
        Optional<String> word = verbatim(statement, label);
        if (word.filter(text -> TRUE.contains(text) || FALSE.contains(text)).isEmpty()) {
            word.ifPresent(text -> diagnostics.warnQuirk(
                    source,
                    text
                            + " is ignored along with its keyword, as in keepalived, which accepts true, on,"
                            + " yes, false, off and no"));
            return Optional.empty();
        }
        return word.map(text -> new Item(Boolean.toString(TRUE.contains(text)), source));
    }

    /** Drops a trailing comma, with a warning. */
    String withoutComma(String text, Position at, String label) {
        if (text.length() > 1 && text.endsWith(",")) {
            diagnostics.warn(WarningReason.TRAILING_COMMA, at, label, "the comma after the value is dropped");
            return text.substring(0, text.length() - 1);
        }
        return text;
    }

    Optional<Item> string(Statement statement, String label) {
        return word(statement, label)
                .map(text -> new Item(HoconWriter.string(text), new Source(statement.at(), label)));
    }

    /** Reads an interface name. An undefined variable is an error, because that interface would never appear. */
    Optional<Item> interfaceName(Statement statement, String label) {
        Optional<Item> item = string(statement, label);
        if (item.isPresent() && item.get().rendered().startsWith("\"$")) {
            diagnostics.fault(
                    FaultReason.MALFORMED,
                    statement.at(),
                    label,
                    statement.arguments().getFirst().text(),
                    "a variable that is defined above, as in $IF=eth0");
            return Optional.empty();
        }
        return item;
    }

    /** Returns the number that keepalived would use, or the word as written if the keyword has no known range. */
    private Optional<String> effectiveNumber(Statement statement, String label, Pattern syntax) {
        Range range = RANGES.get(statement.keyword().replaceFirst("^vrrp_", ""));
        return range == null
                ? word(statement, label)
                : verbatim(statement, label)
                        .flatMap(text -> effectiveNumber(range, text, syntax, new Source(statement.at(), label)));
    }

    private Optional<String> effectiveNumber(Range range, String text, Pattern syntax, Source source) {
        String effective = range.effectiveValue(text, syntax);
        if (!effective.equals(text) && !text.equals("+" + effective)) {
            diagnostics.warnQuirk(
                    source,
                    text + (effective.isEmpty() ? " is ignored" : " means " + effective)
                            + ", as in keepalived, which accepts " + range.min() + " to " + range.max());
        }
        return effective.isEmpty() ? Optional.empty() : Optional.of(effective);
    }

    /**
     * Parses a weight, and clamps it to Holdfast's range.
     *
     * @param max the largest weight that keepalived accepts in this place; it ignores a larger one, but still uses the
     *     rest of the line
     */
    Optional<String> weight(String text, int max, Source source) {
        return effectiveNumber(new Range(String.valueOf(-max), String.valueOf(max), true, ""), text, INTEGER, source)
                .map(number -> String.valueOf(Math.clamp(new BigDecimal(number).longValue(), -MAX_WEIGHT, MAX_WEIGHT)));
    }

    Optional<Item> number(Statement statement, String label) {
        return effectiveNumber(statement, label, INTEGER)
                .map(text -> new Item(number(text), new Source(statement.at(), label)));
    }

    /** Returns an integer unchanged. Quotes anything else, so that the loader rejects it and names the key. */
    static String number(String text) {
        return text.matches("-?(0|[1-9]\\d{0,8})") ? text : HoconWriter.quote(text);
    }

    /** Reads a number of seconds, which may have a fraction. */
    Optional<Duration> seconds(Statement statement, String label) {
        Optional<String> word = effectiveNumber(statement, label, DECIMAL);
        if (word.isPresent() && !word.get().matches("\\d{1,7}(\\.\\d{1,6})?")) {
            diagnostics.fault(
                    FaultReason.MALFORMED, statement.at(), label, word.get(), "a number of seconds, such as 1 or 0.1");
            return Optional.empty();
        }
        return word.map(
                text -> Duration.ofNanos(new BigDecimal(text).movePointRight(9).longValueExact()));
    }

    /** Reads a number of {@link #seconds} as a HOCON duration. */
    Optional<Item> duration(Statement statement, String label) {
        return seconds(statement, label).map(seconds -> time(seconds, new Source(statement.at(), label)));
    }

    static Item time(Duration time, Source source) {
        return new Item(Durations.format(time), source);
    }

    /** Reads the command of a {@code script} line. keepalived uses only the first word, so arguments need quotes. */
    Optional<Item> script(Statement statement, String label) {
        if (hasBlock(statement, label)) {
            return Optional.empty();
        }
        List<String> words = statement.words();
        if (words.size() > 1) {
            diagnostics.warnQuirk(
                    new Source(statement.at(), label),
                    words.getFirst() + " runs without \"" + String.join(" ", words.subList(1, words.size()))
                            + "\", as in keepalived: put the whole command in quotes");
        }
        if (words.isEmpty() || words.getFirst().isBlank()) {
            return Optional.empty();
        }
        return ShellCommandConverter.convert(words.getFirst(), statement.at(), label, diagnostics);
    }

    /** Reads a {@code notify} line, which has the form {@code COMMAND [USER [GROUP]]}. */
    Optional<Item> hook(Statement statement, String label) {
        if (hasBlock(statement, label)) {
            return Optional.empty();
        }
        String line = statement.arguments().isEmpty()
                ? ""
                : statement.arguments().getFirst().text();
        Optional<String> problem = whyHookCannotRun(line);
        if (problem.isPresent()) {
            diagnostics.warnQuirk(
                    new Source(statement.at(), label), "does not run, as in keepalived: " + problem.get());
            return Optional.empty();
        }
        Optional<Item> command = ShellCommandConverter.convert(line, statement.at(), label, diagnostics);
        // Write a path without arguments as a string, which is easier to read than a list.
        Optional<Item> plain = line.matches("/[\\w./-]+")
                ? command.map(item -> new Item(HoconWriter.quote(line), item.source()))
                : command;
        if (statement.arguments().size() < 2) {
            return plain;
        }
        if (!statement.arguments().stream()
                .skip(1)
                .limit(2)
                .allMatch(word -> word.text().matches("\\w[\\w.@-]{0,255}\\$?"))) {
            diagnostics.warnQuirk(
                    new Source(statement.at(), label),
                    "does not run, as in keepalived: the second word is read as the user name; quote the whole"
                            + " command");
            return Optional.empty();
        }
        Item user = user(statement, 1, label);
        return plain.map(item ->
                new Item("{ command = " + item.rendered() + ", user = " + user.rendered() + " }", item.source()));
    }

    /** Returns the reason why keepalived cannot run a hook, or empty if it can. */
    private static Optional<String> whyHookCannotRun(String line) {
        try {
            ShellWords.split(line);
        } catch (IllegalArgumentException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
        return line.matches("[^/\\s'\"<>]+/.*") ? Optional.of("its path does not begin with /") : Optional.empty();
    }

    /** Reads the {@code USER [GROUP]} of a {@code user} or {@code script_user} line. */
    Optional<Item> scriptUser(Statement statement, String label) {
        return statement.arguments().size() == 2 ? Optional.of(user(statement, 0, label)) : string(statement, label);
    }

    /** Returns the user at argument {@code index}, as {@code USER:GROUP} if a group follows. */
    private Item user(Statement statement, int index, String label) {
        String user = statement.arguments().get(index).text();
        if (statement.arguments().size() > index + 1) {
            user += ":" + statement.arguments().get(index + 1).text();
        }
        return new Item(HoconWriter.string(user), new Source(statement.at(), label));
    }
}
