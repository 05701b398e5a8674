package dev.holdfast.config.script;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The shell variables that {@link ScriptScanner} has found so far. The scanner does not execute the script, so a
 * variable has a list of possible values. An unknown variable expands to a single {@code $}.
 */
final class ShellVariables {
    // These limits keep repeated assignments such as a="$a $a" from exhausting the memory.
    private static final int MAX_VALUE_LENGTH = 1024;
    private static final int MAX_VALUES_PER_VARIABLE = 8;

    /** Matches {@code $name} (group 1) or {@code ${name:-default}} (groups 2 and 3). */
    private static final Pattern VARIABLE = Pattern.compile("\\$(?:(\\w++)|\\{(\\w++)(?::?[-=]([^{}]*+)|[^{}]*+)})");

    private final Map<String, List<String>> variables = new HashMap<>();

    /** Records an assignment. Any branch may run, so a variable keeps its earlier values too, newest first. */
    void assign(String variable, List<String> values) {
        variables.put(
                variable,
                Stream.concat(values.stream(), variables.getOrDefault(variable, List.of()).stream())
                        .filter(value -> value.length() <= MAX_VALUE_LENGTH)
                        .distinct()
                        .limit(MAX_VALUES_PER_VARIABLE)
                        .toList());
    }

    /** Returns the possible expansions of a word, starting with the newest values of its variables. */
    List<String> expand(String word) {
        if (!word.contains("$") || word.length() > MAX_VALUE_LENGTH) {
            return List.of(word);
        }
        return IntStream.range(0, MAX_VALUES_PER_VARIABLE)
                .mapToObj(age -> VARIABLE.matcher(word)
                        .replaceAll(variable -> Matcher.quoteReplacement(lookUpVariable(variable, age))))
                .distinct()
                .toList();
    }

    /** Returns the value that a variable had {@code age} assignments ago, or its default if it was never assigned. */
    private String lookUpVariable(MatchResult variable, int age) {
        List<String> values =
                variables.getOrDefault(Objects.requireNonNullElse(variable.group(1), variable.group(2)), List.of());
        return values.isEmpty()
                ? Objects.requireNonNullElse(variable.group(3), "$")
                : values.get(Math.min(age, values.size() - 1));
    }
}
