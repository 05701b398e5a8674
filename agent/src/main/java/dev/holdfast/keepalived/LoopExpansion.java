package dev.holdfast.keepalived;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Expands keepalived's loops, which repeat a line once for each value of a variable. The forms are {@code ~SEQ(NAME,
 * [START, [STEP,]] END)}, {@code ~SEQx} for hexadecimal values, {@code ~LST(NAME, VALUE, ...)} and {@code ~LST({NAME,
 * ...}, {VALUE, ...}, ...)}.
 */
final class LoopExpansion {
    private static final Pattern SEQUENCE =
            Pattern.compile("~SEQ(x?)\\s*\\(\\s*([A-Za-z_]\\w*)\\s*((?:,\\s*-?\\w{1,10}\\s*){1,3})");
    private static final Pattern LIST = Pattern.compile("~LST\\s*\\((.*)", Pattern.DOTALL);
    private static final Pattern GROUP = Pattern.compile("\\{([^}]*)}|([^,{}]+)");
    private static final int MAX_ITERATIONS = 65_536;

    private LoopExpansion() {}

    /**
     * Returns the variable definitions for each iteration, such as {@code $NAME=1}; empty if the loop is malformed.
     *
     * @param head the text before the closing parenthesis
     */
    static List<List<String>> iterations(String head) {
        Matcher sequence = SEQUENCE.matcher(head);
        if (sequence.matches()) {
            return expandSequence(
                    sequence.group(2), sequence.group(3), !sequence.group(1).isEmpty());
        }
        Matcher list = LIST.matcher(head);
        return list.matches() ? expandList(list.group(1)) : List.of();
    }

    private static List<List<String>> expandSequence(String name, String range, boolean hexadecimal) {
        long[] numbers;
        try {
            numbers = Stream.of(range.substring(1).split(","))
                    .map(String::strip)
                    .mapToLong(Long::decode)
                    .toArray();
        } catch (NumberFormatException e) {
            return List.of();
        }
        long end = numbers[numbers.length - 1];
        long defaultStart = end < 0 ? -1 : 1;
        long start = numbers.length > 1 ? numbers[0] : defaultStart;
        long defaultStep = end < start ? -1 : 1;
        long step = numbers.length > 2 ? numbers[1] : defaultStep;
        boolean reachesEnd = step != 0 && (end - start) * Long.signum(step) >= 0;
        if (!reachesEnd || (end - start) / step >= MAX_ITERATIONS || (hexadecimal && Math.min(start, end) < 0)) {
            return List.of();
        }
        return LongStream.rangeClosed(0, (end - start) / step)
                .map(iteration -> start + iteration * step)
                .mapToObj(value ->
                        List.of("$" + name + "=" + (hexadecimal ? Long.toHexString(value) : Long.toString(value))))
                .toList();
    }

    private static List<List<String>> expandList(String text) {
        List<List<String>> groups = GROUP.matcher(text)
                .results()
                .filter(group -> group.group(1) != null || !group.group(2).isBlank())
                .map(group -> group.group(1) != null ? group.group(1) : group.group(2))
                .map(group -> Stream.of(group.split(",", -1)).map(String::strip).toList())
                .toList();
        if (groups.size() < 2 || groups.size() > MAX_ITERATIONS) {
            return List.of();
        }
        List<String> names = groups.getFirst();
        boolean isMalformed = names.stream().anyMatch(name -> !name.matches("[A-Za-z_]\\w*"))
                || groups.stream().anyMatch(values -> values.size() > names.size());
        if (isMalformed) {
            return List.of();
        }
        return groups.stream()
                .skip(1)
                .map(values -> IntStream.range(0, names.size())
                        .mapToObj(i -> "$" + names.get(i) + "=" + (i < values.size() ? values.get(i) : ""))
                        .toList())
                .toList();
    }
}
