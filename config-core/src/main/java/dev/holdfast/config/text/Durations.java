package dev.holdfast.config.text;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Times as people write them in a configuration: a number and its unit. */
public final class Durations {
    /** What {@link #parse} takes, for messages. */
    public static final String FORM = "a time with its unit (ms, s, m, h or d), such as 100ms, 1.5s or 10m";

    private static final Pattern TIME = Pattern.compile("(\\d{1,9})(?:\\.(\\d{1,6}))? ?(ms|s|m|h|d)");

    private Durations() {}

    /**
     * Reads a number, whole or with up to six decimals, followed by ms, s, m, h or d. It refuses a number without a
     * unit, except 0, because that could mean seconds or milliseconds.
     *
     * @throws IllegalArgumentException if the text is anything else
     */
    public static Duration parse(String text) {
        if (text.equals("0")) {
            return Duration.ZERO;
        }
        Matcher matcher = TIME.matcher(text);
        if (!matcher.matches()) {
            throw new IllegalArgumentException(FORM);
        }
        long unitMillis = switch (matcher.group(3)) {
            case "ms" -> 1;
            case "s" -> 1_000;
            case "m" -> 60_000;
            case "h" -> 3_600_000;
            default -> 86_400_000;
        };
        // Not with BigDecimal, whose first use delays the agent's start by 20 ms.
        long millionths = matcher.group(2) == null ? 0 : Long.parseLong((matcher.group(2) + "00000").substring(0, 6));
        return Duration.ofMillis(Long.parseLong(matcher.group(1)) * unitMillis).plusNanos(millionths * unitMillis);
    }

    /** A short form, such as {@code 100ms}, {@code 1.5s} or {@code 10m}. */
    public static String format(Duration time) {
        long nanos = time.toNanosPart();
        long seconds = time.toSeconds();
        if (nanos == 0) {
            if (seconds > 0 && seconds % 86_400 == 0) {
                return seconds / 86_400 + "d";
            }
            if (seconds > 0 && seconds % 3_600 == 0) {
                return seconds / 3_600 + "h";
            }
            return seconds > 60 && seconds % 60 == 0 ? seconds / 60 + "m" : seconds + "s";
        }
        return seconds == 0
                ? decimal(nanos / 1_000_000, nanos % 1_000_000, 1_000_000) + "ms"
                : decimal(seconds, nanos, 1_000_000_000) + "s";
    }

    /** {@return {@code whole + numerator / denominator}, without trailing zeros} */
    private static String decimal(long whole, long numerator, long denominator) {
        return numerator == 0
                ? Long.toString(whole)
                : whole + "."
                        + Long.toString(denominator + numerator).substring(1).replaceFirst("0+$", "");
    }
}
