package dev.holdfast.config.loader;

import dev.holdfast.config.text.Durations;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A type of scalar configuration value, such as an integer in a range, with the parser that the configuration
 * file, the command line and the environment share.
 *
 * @param accepted describes the valid values in error messages
 * @param parser converts the text of a value. It throws {@link IllegalArgumentException} for malformed text, and
 *     {@link OutOfRangeException} for a well-formed value that is not accepted
 */
public record ValueType<T>(String accepted, Function<String, T> parser) {
    static final ValueType<Boolean> BOOLEAN = new ValueType<>("true or false", ValueType::parseBoolean);

    /** The name of a host in the cluster. */
    public static final ValueType<String> NODE =
            matching("[A-Za-z0-9._-]{1,253}", "a name of 1..253 letters, digits, dots, - and _");

    /** The ID of a virtual router. */
    public static final ValueType<Integer> ROUTER_ID = integer(1, 255);

    /**
     * Parses a value from the command line or the environment.
     *
     * @param name what the value is, such as {@code priority}
     * @throws IllegalArgumentException with a sentence for the user, which quotes the text
     */
    public T parse(String name, String text) {
        try {
            return parser.apply(text.strip());
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("\"" + text + "\" is not a valid " + name + "; use " + accepted, e);
        }
    }

    /** Splits a list at commas and whitespace. */
    public static List<String> split(String text) {
        return Stream.of(text.split("[,\\s]+")).filter(item -> !item.isEmpty()).toList();
    }

    /** Returns the type of one or more such values, separated as for {@link #split}. */
    ValueType<List<T>> list() {
        return new ValueType<>(accepted, text -> {
            List<String> items = split(text);
            if (items.isEmpty()) {
                throw new IllegalArgumentException(accepted);
            }
            return items.stream().map(parser).toList();
        });
    }

    /** Returns a keyword in its canonical form, so that case, surrounding whitespace and _ for - do not matter. */
    public static String keyword(String text) {
        return text.strip().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns whether the text is one of the words that turn something off. */
    static boolean isOff(String text) {
        return List.of("false", "no", "off").contains(keyword(text));
    }

    private static boolean parseBoolean(String text) {
        boolean isOn = List.of("true", "yes", "on").contains(keyword(text));
        if (!isOn && !isOff(text)) {
            throw new IllegalArgumentException("not a boolean");
        }
        return isOn;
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
    public static ValueType<Integer> integer(int min, int max) {
        String accepted = "a whole number " + min + ".." + max;
        return new ValueType<>(accepted, text -> {
            // Any 18 digits fit into a long.
            if (!text.strip().matches("[+-]?\\d{1,18}")) {
                throw new IllegalArgumentException(accepted);
            }
            long number = Long.parseLong(text.strip());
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
        String accepted = choices.stream().map(choice -> keyword(choice.name())).collect(Collectors.joining(", "));
        return new ValueType<>(
                accepted,
                text -> choices.stream()
                        .filter(choice -> keyword(choice.name()).equals(keyword(text)))
                        .findFirst()
                        .orElseThrow(() -> new OutOfRangeException(accepted)));
    }
}
