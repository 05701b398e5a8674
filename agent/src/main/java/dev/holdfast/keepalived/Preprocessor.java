package dev.holdfast.keepalived;

import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.Position;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Prepares the lines of a keepalived.conf for {@link KeepalivedParser}. It removes comments, drops the conditional
 * {@code @id} lines for other hosts, expands variables and loops, and reads included files. A {@link WorkLimit} ensures
 * that this terminates for any input.
 */
final class Preprocessor {
    /** The cost of a line in addition to its length, so that the number of lines is bounded too. */
    private static final int LINE_COST = 400;

    private static final int MAX_LENGTH = 16_384;
    private static final int MAX_SUBSTITUTIONS = 1_000;
    private static final Pattern CONDITION = Pattern.compile("@(\\^?)(\\S*)\\s+(.*)", Pattern.DOTALL);
    private static final Pattern DEFINITION =
            Pattern.compile("(?:@(\\^?)(\\S*)\\s+)?\\$([A-Za-z_]\\w*)=\\s*(.*)", Pattern.DOTALL);
    // The quantifier is possessive, because backtracking would use stack space for each word.
    private static final Pattern VARIABLE_USE =
            Pattern.compile("\\$(?:\\{([A-Za-z_]\\w*)((?:[ \\t]+\\w+)*+)}|([A-Za-z_]\\w*)(?=[\\s,)]|$))");
    private static final Pattern BOUNDS = Pattern.compile("(\\d{1,18})?(?:\\s+(\\d{1,18}))?");
    private static final Pattern INCLUDE = Pattern.compile("include([rmwba]?)\\s+(.*)", Pattern.DOTALL);
    private static final Pattern LOOP = Pattern.compile("~(?:SEQx?|LST)\\b.*", Pattern.DOTALL);
    /**
     * Matches a line of an unrendered template. Braces after a quote do not count, because a command may contain them.
     */
    private static final Pattern TEMPLATE = Pattern.compile("[^\"'#!]*\\{[{%].*", Pattern.DOTALL);

    private final String file;
    private final IncludeFiles includes;
    private final ImportContext context;
    private final Diagnostics diagnostics;
    private final Map<String, Definition> definitions = new HashMap<>();
    private final List<Line> lines = new ArrayList<>();
    private final SortedSet<Position> linesForOtherHosts = new TreeSet<>();
    private final SplittableRandom random;
    /** Whether the file has set {@code random_seed} so far. */
    private boolean seeded;

    private final WorkLimit limit = new WorkLimit();
    private boolean limitReported;

    /** The value of a variable. A multiline value is replaced only at the end of a line. */
    private static final class Definition {
        final List<Line> lines = new ArrayList<>();
        final boolean multiline;

        Definition(boolean multiline) {
            this.multiline = multiline;
        }
    }

    Preprocessor(String file, ImportContext context, Diagnostics diagnostics) {
        this.file = file;
        this.context = context;
        this.random = new SplittableRandom(context.configId().hashCode());
        this.diagnostics = diagnostics;
        this.includes = new IncludeFiles(file, context, diagnostics, limit, this::readFile);
    }

    List<Line> read(String text) {
        readFile(file, text);
        return lines;
    }

    /** Returns the lines that were dropped because they are for other hosts. */
    SortedSet<Position> linesForOtherHosts() {
        return linesForOtherHosts;
    }

    private void readFile(String name, String text) {
        String[] raw = text.split("\r\n|\r|\n", -1);
        Definition openDefinition = null;
        for (int i = 0; i < raw.length; i++) {
            String uncommented = withoutComment(raw[i]);
            Position at = new Position(name, i + 1);
            if (TEMPLATE.matcher(uncommented).matches()) {
                diagnostics.fault(
                        FaultReason.SYNTAX,
                        at,
                        "",
                        "",
                        "values instead of {{ ... }} or {% ... %}; this file is a template, so render it first");
                return;
            }
            if (uncommented.indexOf('\u00A0') >= 0) {
                diagnostics.warnQuirk(
                        new Source(at, ""),
                        "contains a non-breaking space, which keepalived reads as part of the word; use a"
                                + " normal space");
            }
            boolean continues = uncommented.endsWith("\\");
            String content = continues
                    ? uncommented.substring(0, uncommented.length() - 1).stripTrailing()
                    : uncommented;
            if (openDefinition != null) {
                // An empty line ends a multiline value, but a line that contains only a comment does not.
                if (!uncommented.isEmpty()) {
                    openDefinition.lines.add(new Line(at, content));
                }
                if (raw[i].isEmpty() || (!uncommented.isEmpty() && !continues)) {
                    openDefinition = null;
                }
                continue;
            }
            if (!limit.spend(uncommented.length())) {
                reportLimit(at);
                return;
            }
            if (continues && DEFINITION.matcher(content).matches()) {
                openDefinition = define(at, content, true);
            } else {
                // Only definitions continue on the next line. Elsewhere the backslash is part of the last word.
                process(name, new Line(at, continues ? content + "\\" : content));
            }
        }
    }

    /** Removes the comment and the surrounding whitespace. {@code \#} and {@code \!} do not start a comment. */
    private static String withoutComment(String line) {
        StringBuilder text = new StringBuilder();
        boolean quoted = false;
        for (int i = 0; i < line.length(); i++) {
            char c = line.charAt(i);
            if (c == '\\' && i + 1 < line.length()) {
                i++;
                char next = line.charAt(i);
                if (quoted || (next != '#' && next != '!')) {
                    text.append(c);
                }
                text.append(next);
                continue;
            }
            quoted ^= c == '"';
            if (!quoted && (c == '#' || c == '!')) {
                break;
            }
            text.append(c);
        }
        return text.toString().strip();
    }

    private void process(String name, Line line) {
        Deque<Line> work = new ArrayDeque<>(List.of(line));
        while (!work.isEmpty()) {
            if (limit.isSpent()) {
                return;
            }
            Line next = work.pop();
            next = expand(name, next, work);
            if (limit.isSpent()) {
                reportLimit(line.at());
                return;
            }
            if (next == null) {
                continue;
            }
            Matcher include = INCLUDE.matcher(next.text());
            if (include.matches()) {
                includes.include(
                        name, next.at(), include.group(1), include.group(2).strip());
                if (limit.isSpent()) {
                    reportLimit(next.at());
                }
                continue;
            }
            seeded |= next.text().startsWith("random_seed");
            // The text after a brace is processed as a separate line, so it can have its own @id condition.
            int cut = indexAfterFirstBrace(next.text());
            lines.add(new Line(next.at(), next.text().substring(0, cut)));
            if (cut < next.text().length()) {
                work.push(new Line(next.at(), next.text().substring(cut)));
            }
        }
    }

    private void reportLimit(Position at) {
        if (limitReported) {
            return;
        }
        limitReported = true;
        // Report a syntax error, which hides the misleading errors that the unread rest of the file would cause.
        diagnostics.fault(
                FaultReason.SYNTAX,
                at,
                "",
                "",
                "variables, patterns and includes that can be expanded within a second; check whether one refers"
                        + " to itself");
    }

    /**
     * Expands the variables of a line. Returns null if the line is consumed, as a definition is, or if it is replaced
     * by the lines of a loop or a multiline variable, which are pushed onto {@code work}.
     */
    private @Nullable Line expand(String name, Line line, Deque<Line> work) {
        Position at = line.at();
        String text = line.text().strip();
        for (int round = 0; round < MAX_SUBSTITUTIONS && text.length() <= MAX_LENGTH; round++) {
            if (!limit.spend(LINE_COST + text.length())) {
                return null;
            }
            if (text.startsWith("@")) {
                Matcher condition = CONDITION.matcher(text);
                if (!condition.matches() || !appliesToThisHost(at, condition.group(1), condition.group(2))) {
                    return null;
                }
                text = condition.group(3).strip();
            }
            if (text.isEmpty()) {
                return null;
            }
            if (DEFINITION.matcher(text).matches()) {
                define(at, text, false);
                return null;
            }
            if (LOOP.matcher(text).matches()) {
                expandLoop(name, at, text, work);
                return null;
            }
            Replacement replacement = findReplacement(name, at, text);
            if (replacement == null) {
                return new Line(at, text);
            }
            if (replacement.value.multiline) {
                if (!limit.spend((long) LINE_COST * replacement.value.lines.size())) {
                    return null;
                }
                replacement.value.lines.reversed().forEach(work::push);
                String before = text.substring(0, replacement.start);
                Line first = work.poll();
                if (first == null) {
                    text = before.strip();
                    continue;
                }
                work.push(before.isBlank() ? first : new Line(at, before + first.text()));
                return null;
            }
            text = replacement.applyTo(text).strip();
        }
        diagnostics.fault(
                FaultReason.MALFORMED,
                at,
                "",
                "",
                "a line of at most " + MAX_LENGTH
                        + " characters after its variables are expanded; check whether a variable refers to itself");
        return null;
    }

    /** Pushes the text after the closing parenthesis onto {@code work}, once for each value. */
    private void expandLoop(String name, Position at, String text, Deque<Line> work) {
        int close = text.indexOf(')');
        String head = close < 0 ? "" : text.substring(0, close);
        Replacement use = findReplacement(name, at, head);
        while (use != null && !use.value.multiline && limit.spend(LINE_COST + head.length())) {
            head = use.applyTo(head);
            use = findReplacement(name, at, head);
        }
        List<List<String>> iterations = LoopExpansion.iterations(head);
        if (iterations.isEmpty()) {
            diagnostics.warnQuirk(
                    new Source(at, text.substring(0, 4)),
                    "is ignored, as in keepalived; the valid forms are ~SEQ(NAME, START, STEP, END) and ~LST(NAME,"
                            + " VALUE, VALUE)");
        }
        for (List<String> iteration : iterations.reversed()) {
            if (!limit.spend((long) LINE_COST * iteration.size())) {
                return;
            }
            work.push(new Line(at, text.substring(close + 1)));
            iteration.reversed().forEach(definition -> work.push(new Line(at, definition)));
        }
    }

    /** A reference to a variable: its range in the line, and the value that replaces it. */
    private record Replacement(int start, int end, Definition value) {
        /** Replaces the variable in the text with its single-line value. */
        String applyTo(String text) {
            String replaced =
                    value.lines.isEmpty() ? "" : value.lines.getFirst().text();
            return text.substring(0, start) + replaced + text.substring(end);
        }
    }

    /** Returns the first reference to a defined variable in the text, or null if there is none. */
    private @Nullable Replacement findReplacement(String name, Position at, String text) {
        Matcher use = VARIABLE_USE.matcher(text);
        while (use.find()) {
            String variable = use.group(1) != null ? use.group(1) : use.group(3);
            Definition value = use.group(1) != null
                    ? findPredefined(name, at, variable, use.group(2).strip())
                    : null;
            Definition userDefined = definitions.get(variable);
            if (userDefined != null && !(userDefined.multiline && use.end() < text.length())) {
                value = userDefined;
            }
            if (value != null) {
                return new Replacement(use.start(), use.end(), value);
            }
        }
        return null;
    }

    private @Nullable Definition findPredefined(String name, Position at, String variable, String parameter) {
        String value = switch (variable) {
            case "_PWD" ->
                IncludeFiles.directoryOf(name)
                        .map(path -> path.toAbsolutePath().normalize().toString())
                        .orElse(".");
            case "_INSTANCE" -> context.configId();
            case "_HASH" -> "#";
            case "_BANG" -> "!";
            case "_ENV" -> readEnvironment(at, parameter);
            case "_RANDOM" -> nextRandom(at, parameter);
            default -> null;
        };
        if (value == null) {
            return null;
        }
        Definition definition = new Definition(false);
        definition.lines.add(new Line(at, value));
        return definition;
    }

    /** Returns the value of {@code ${_RANDOM [MIN [MAX]]}}, or null if the bounds are not numbers. */
    private @Nullable String nextRandom(Position at, String parameter) {
        Matcher bounds = BOUNDS.matcher(parameter);
        if (!bounds.matches()) {
            return null;
        }
        if (seeded) {
            diagnostics.fault(
                    FaultReason.CONFLICT,
                    at,
                    "${_RANDOM}",
                    "",
                    "the number that keepalived generates from this random_seed; with a different number, two hosts"
                            + " could become MASTER");
        } else {
            diagnostics.warnQuirk(
                    new Source(at, "${_RANDOM}"), "is derived from the hostname, so it does not change on restart");
        }
        long min = bounds.group(1) == null ? 0 : Long.parseLong(bounds.group(1));
        long max = bounds.group(2) == null ? 32_767 : Long.parseLong(bounds.group(2));
        return String.valueOf(random.nextLong(min, Math.max(min, max) + 1));
    }

    private String readEnvironment(Position at, String variable) {
        String value = context.environment().get(variable);
        if (value == null) {
            diagnostics.warnQuirk(
                    new Source(at, "${_ENV " + variable + "}"),
                    "is not set, so it expands to an empty string; set it in the systemd unit with Environment= or"
                            + " EnvironmentFile=");
            return "";
        }
        return value;
    }

    private Definition define(Position at, String text, boolean multiline) {
        Definition definition = new Definition(multiline);
        Matcher parts = DEFINITION.matcher(text);
        if (parts.matches()) {
            if (!multiline || !parts.group(4).isEmpty()) {
                definition.lines.add(new Line(at, parts.group(4)));
            }
            if (parts.group(2) == null || appliesToThisHost(at, parts.group(1), parts.group(2))) {
                definitions.put(parts.group(3), definition);
            }
        }
        return definition;
    }

    private boolean appliesToThisHost(Position at, String negation, String id) {
        boolean applies = id.equals(context.configId()) == negation.isEmpty();
        if (!applies) {
            linesForOtherHosts.add(at);
        }
        return applies;
    }

    /** Returns the index after the first brace that opens or closes a block, or the length if there is none. */
    private static int indexAfterFirstBrace(String text) {
        char quote = '\0';
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (quote == '\0' && c == '$' && text.startsWith("${", i)) {
                int close = text.indexOf('}', i);
                i = close < 0 ? i + 1 : close;
            } else if (c == '\\') {
                i++;
            } else if (c == '"') {
                quote = quote == '\0' ? c : '\0';
            } else if (quote == '\0' && (c == '{' || c == '}')) {
                return i + 1;
            }
        }
        return text.length();
    }

    /**
     * A line of a keepalived.conf or of an included file.
     *
     * @param at the file and line number
     * @param text the text without its comment, its condition and surrounding whitespace, and with variables expanded
     */
    record Line(Position at, String text) {}
}
