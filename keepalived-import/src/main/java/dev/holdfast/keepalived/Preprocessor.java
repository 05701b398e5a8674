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
 * Makes the lines of a keepalived.conf what they mean: takes comments off, joins what a backslash continues, drops lines for
 * other hosts ({@code @id}), replaces variables and reads included files. Bounded in depth, number and length, so that no file
 * can make it run for ever.
 */
final class Preprocessor {
    /** What looking at a line costs besides its length, so that the number of lines is bounded too. */
    private static final int STEP = 400;

    private static final int MAX_LENGTH = 16_384;
    private static final int MAX_SUBSTITUTIONS = 1_000;
    private static final Pattern CONDITION = Pattern.compile("@(\\^?)(\\S*)\\s+(.*)", Pattern.DOTALL);
    private static final Pattern DEFINITION =
            Pattern.compile("(?:@(\\^?)(\\S*)\\s+)?\\$([A-Za-z_]\\w*)=\\s*(.*)", Pattern.DOTALL);
    // The quantifier is possessive, because backtracking would use stack space for each word.
    private static final Pattern USE =
            Pattern.compile("\\$(?:\\{([A-Za-z_]\\w*)((?:[ \\t]+\\w+)*+)}|([A-Za-z_]\\w*)(?=[\\s,)]|$))");
    private static final Pattern BOUNDS = Pattern.compile("(\\d{1,18})?(?:\\s+(\\d{1,18}))?");
    private static final Pattern INCLUDE = Pattern.compile("include([rmwba]?)\\s+(.*)", Pattern.DOTALL);
    private static final Pattern REPEATED = Pattern.compile("~(?:SEQx?|LST)\\b.*", Pattern.DOTALL);
    /** Outside of quotes: a command may well hold such braces. */
    private static final Pattern TEMPLATE = Pattern.compile("[^\"'#!]*\\{[{%].*", Pattern.DOTALL);

    private final String file;
    private final IncludeFiles includes;
    private final ImportContext context;
    private final Diagnostics diagnostics;
    private final Map<String, Definition> definitions = new HashMap<>();
    private final List<Line> lines = new ArrayList<>();
    private final SortedSet<Position> forOthers = new TreeSet<>();
    private final SplittableRandom random;
    private boolean seeded;
    private final WorkLimit limit = new WorkLimit();
    private boolean toldTooMuch;

    /** What a variable stands for; a value over several lines can only stand at the end of a line. */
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
        this.includes = new IncludeFiles(file, context, diagnostics, limit, this::file);
    }

    List<Line> read(String text) {
        file(file, text);
        return lines;
    }

    /** The lines that were dropped because they are for other hosts. */
    SortedSet<Position> forOthers() {
        return forOthers;
    }

    private void file(String name, String text) {
        String[] raw = text.split("\r\n|\r|\n", -1);
        Definition collecting = null;
        for (int i = 0; i < raw.length; i++) {
            String plain = withoutComment(raw[i]);
            Position at = new Position(name, i + 1);
            if (TEMPLATE.matcher(plain).matches()) {
                diagnostics.fault(
                        FaultReason.SYNTAX,
                        at,
                        "",
                        "",
                        "values instead of {{ ... }} or {% ... %}; this is a template; fill it in first");
                return;
            }
            if (plain.indexOf('\u00A0') >= 0) {
                diagnostics.meaning(
                        new Source(at, ""),
                        "has a no-break space, which keepalived reads as part of the word; use a normal space");
            }
            boolean goesOn = plain.endsWith("\\");
            String content = goesOn ? plain.substring(0, plain.length() - 1).stripTrailing() : plain;
            if (collecting != null) {
                // An empty line ends a value, one with only a comment does not.
                if (!plain.isEmpty()) {
                    collecting.lines.add(new Line(at, content));
                }
                if (raw[i].isEmpty() || (!plain.isEmpty() && !goesOn)) {
                    collecting = null;
                }
                continue;
            }
            if (!limit.spend(plain.length())) {
                tooMuch(at);
                return;
            }
            if (goesOn && DEFINITION.matcher(content).matches()) {
                collecting = define(at, content, true);
            } else {
                // Only definitions continue on the next line. Elsewhere the backslash is part of the last word.
                process(name, new Line(at, goesOn ? content + "\\" : content));
            }
        }
    }

    /** Without blanks around it; {@code \#} and {@code \!} are no comments. */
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
            next = expanded(name, next, work);
            if (limit.isSpent()) {
                tooMuch(line.at());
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
                    tooMuch(next.at());
                }
                continue;
            }
            seeded |= next.text().startsWith("random_seed");
            // What follows a brace is a line of its own, with its own condition.
            int cut = afterBrace(next.text());
            lines.add(new Line(next.at(), next.text().substring(0, cut)));
            if (cut < next.text().length()) {
                work.push(new Line(next.at(), next.text().substring(cut)));
            }
        }
    }

    private void tooMuch(Position at) {
        if (toldTooMuch) {
            return;
        }
        toldTooMuch = true;
        // A syntax error, because the rest of the file is not usable.
        diagnostics.fault(
                FaultReason.SYNTAX,
                at,
                "",
                "",
                "variables, patterns and includes that can be followed in a second; does one contain itself?");
    }

    /** One line with its variables replaced; null if nothing is left of it. More lines go on top of the work. */
    private @Nullable Line expanded(String name, Line line, Deque<Line> work) {
        Position at = line.at();
        String text = line.text().strip();
        for (int round = 0; round < MAX_SUBSTITUTIONS && text.length() <= MAX_LENGTH; round++) {
            if (!limit.spend(STEP + text.length())) {
                return null;
            }
            if (text.startsWith("@")) {
                Matcher condition = CONDITION.matcher(text);
                if (!condition.matches() || !isForUs(at, condition.group(1), condition.group(2))) {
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
            if (REPEATED.matcher(text).matches()) {
                repeat(name, at, text, work);
                return null;
            }
            Replacement replacement = replacement(name, at, text);
            if (replacement == null) {
                return new Line(at, text);
            }
            if (replacement.value.multiline) {
                if (!limit.spend((long) STEP * replacement.value.lines.size())) {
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
            text = replacement.in(text).strip();
        }
        diagnostics.fault(
                FaultReason.MALFORMED,
                at,
                "",
                "",
                "a line of at most " + MAX_LENGTH
                        + " characters after its variables are replaced; does one contain itself?");
        return null;
    }

    /** Puts what follows the brackets on top of the work, once for each value. */
    private void repeat(String name, Position at, String text, Deque<Line> work) {
        int close = text.indexOf(')');
        String head = close < 0 ? "" : text.substring(0, close);
        Replacement use = replacement(name, at, head);
        while (use != null && !use.value.multiline && limit.spend(STEP + head.length())) {
            head = use.in(head);
            use = replacement(name, at, head);
        }
        List<List<String>> turns = LoopExpansion.turns(head);
        if (turns.isEmpty()) {
            diagnostics.meaning(
                    new Source(at, text.substring(0, 4)),
                    "is left out, as in keepalived; it knows ~SEQ(NAME, START, STEP, END) and ~LST(NAME, VALUE, VALUE)");
        }
        for (List<String> turn : turns.reversed()) {
            if (!limit.spend((long) STEP * turn.size())) {
                return;
            }
            work.push(new Line(at, text.substring(close + 1)));
            turn.reversed().forEach(definition -> work.push(new Line(at, definition)));
        }
    }

    /** A variable's use. */
    private record Replacement(int start, int end, Definition value) {
        /** The text with the value, which has one line, instead of the variable. */
        String in(String text) {
            String replaced =
                    value.lines.isEmpty() ? "" : value.lines.getFirst().text();
            return text.substring(0, start) + replaced + text.substring(end);
        }
    }

    private @Nullable Replacement replacement(String name, Position at, String text) {
        Matcher use = USE.matcher(text);
        while (use.find()) {
            String variable = use.group(1) != null ? use.group(1) : use.group(3);
            Definition value = use.group(1) != null
                    ? predefined(name, at, variable, use.group(2).strip())
                    : null;
            Definition own = definitions.get(variable);
            if (own != null && !(own.multiline && use.end() < text.length())) {
                value = own;
            }
            if (value != null) {
                return new Replacement(use.start(), use.end(), value);
            }
        }
        return null;
    }

    private @Nullable Definition predefined(String name, Position at, String variable, String parameter) {
        String value = switch (variable) {
            case "_PWD" ->
                IncludeFiles.folder(name)
                        .map(path -> path.toAbsolutePath().normalize().toString())
                        .orElse(".");
            case "_INSTANCE" -> context.configId();
            case "_HASH" -> "#";
            case "_BANG" -> "!";
            case "_ENV" -> environment(at, parameter);
            case "_RANDOM" -> random(at, parameter);
            default -> null;
        };
        if (value == null) {
            return null;
        }
        Definition definition = new Definition(false);
        definition.lines.add(new Line(at, value));
        return definition;
    }

    /** {@code ${_RANDOM [MIN [MAX]]}}; null if the bounds are not numbers. */
    private @Nullable String random(Position at, String parameter) {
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
                    "the number that keepalived picks with this random_seed; with another, two hosts could be MASTER");
        } else {
            diagnostics.meaning(
                    new Source(at, "${_RANDOM}"), "depends on the host's name, so a restart does not change it");
        }
        long min = bounds.group(1) == null ? 0 : Long.parseLong(bounds.group(1));
        long max = bounds.group(2) == null ? 32_767 : Long.parseLong(bounds.group(2));
        return String.valueOf(random.nextLong(min, Math.max(min, max) + 1));
    }

    private String environment(Position at, String variable) {
        String value = context.environment().get(variable);
        if (value == null) {
            diagnostics.meaning(
                    new Source(at, "${_ENV " + variable + "}"),
                    "is not set here, and so it is empty; a unit sets it with Environment= or EnvironmentFile=");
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
            if (parts.group(2) == null || isForUs(at, parts.group(1), parts.group(2))) {
                definitions.put(parts.group(3), definition);
            }
        }
        return definition;
    }

    private boolean isForUs(Position at, String not, String id) {
        boolean ours = id.equals(context.configId()) == not.isEmpty();
        if (!ours) {
            forOthers.add(at);
        }
        return ours;
    }

    private static int afterBrace(String text) {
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
     * One line of a keepalived.conf or of what it includes.
     *
     * @param at where it stands
     * @param text without comment, condition and variables; no blanks around it
     */
    record Line(Position at, String text) {}
}
