package dev.holdfast.config.loader;

import dev.holdfast.config.text.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A type of scalar configuration value, such as an integer in a range, which {@link HoconSection} reads.
 *
 * @param accepted describes the valid values in error messages
 * @param parser converts the text of a value. It throws {@link IllegalArgumentException} for malformed text, and
 *     {@link OutOfRangeException} for a well-formed value that is not accepted
 */
record ValueType<T>(String accepted, Function<String, T> parser) {
    static final ValueType<Boolean> BOOLEAN = new ValueType<>("true or false", ValueType::parseBoolean);

    private static boolean parseBoolean(String text) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "true", "yes", "on" -> true;
            case "false", "no", "off" -> false;
            default -> throw new IllegalArgumentException("not a boolean");
        };
    }

    /** Returns the type of the texts that match a regular expression as a whole. */
    static ValueType<String> matching(String regex, String accepted) {
        Pattern pattern = Pattern.compile(regex);
        return new ValueType<>(accepted, text -> {
            if (!pattern.matcher(text).matches()) {
                throw new IllegalArgumentException(accepted);
            }
            return text;
        });
    }

    /** Returns the type of the integers from {@code min} to {@code max}, inclusive. */
    static ValueType<Integer> integer(int min, int max) {
        String accepted = "a whole number " + min + ".." + max;
        return new ValueType<>(accepted, text -> {
            // Any 18 digits fit into a long.
            if (!text.matches("[+-]?\\d{1,18}")) {
                throw new IllegalArgumentException(accepted);
            }
            long number = Long.parseLong(text);
            if (number < min || number > max) {
                throw new OutOfRangeException(accepted);
            }
            return (int) number;
        });
    }

    /** Returns the type of the durations from {@code min} to {@code max}, inclusive. */
    static ValueType<Duration> duration(Duration min, Duration max) {
        return duration(min, max, Duration.ofNanos(1), "");
    }

    private static ValueType<Duration> duration(Duration min, Duration max, Duration step, String messageSuffix) {
        String range = Durations.format(min) + ".." + Durations.format(max) + messageSuffix;
        return new ValueType<>(Durations.ACCEPTED + ", " + range, text -> {
            Duration duration = Durations.parse(text);
            boolean isInRange = duration.compareTo(min) >= 0 && duration.compareTo(max) <= 0;
            if (!isInRange || duration.toNanos() % step.toNanos() != 0) {
                throw new OutOfRangeException(range);
            }
            return duration;
        });
    }

    /**
     * Returns the type of the positive multiples of {@code step} up to {@code max}.
     *
     * @param messageSuffix text to append to the range in error messages
     */
    static ValueType<Duration> durationInSteps(Duration step, Duration max, String messageSuffix) {
        return duration(step, max, step, " in steps of " + Durations.format(step) + messageSuffix);
    }

    /** Returns the type of an enum's constants, which are spelled like {@code receive-only} for {@code RECEIVE_ONLY}. */
    static <E extends Enum<E>> ValueType<E> oneOf(Class<E> type) {
        return oneOf(List.of(type.getEnumConstants()));
    }

    /** Returns the type that accepts only the given constants of an enum. */
    static <E extends Enum<E>> ValueType<E> oneOf(List<E> choices) {
        String accepted = choices.stream().map(ValueType::spell).collect(Collectors.joining(", "));
        return new ValueType<>(
                accepted,
                text -> choices.stream()
                        .filter(choice -> spell(choice).equals(text.toLowerCase(Locale.ROOT)))
                        .findFirst()
                        .orElseThrow(() -> new OutOfRangeException(accepted)));
    }

    private static String spell(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
