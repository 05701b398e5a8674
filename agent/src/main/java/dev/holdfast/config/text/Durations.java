package dev.holdfast.config.text;

import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigValueFactory;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses and formats the durations of a configuration, such as {@code 100ms}, {@code 30 Sec} or {@code 1m30s}. */
public final class Durations {
    /** Describes a valid duration in error messages. */
    public static final String ACCEPTED = "a duration with a unit (ms, s, m, h or d), such as 100ms, 1.5s or 10m";

    private static final Pattern NUMBER_WITH_UNIT =
            Pattern.compile("(?=\\.?\\d)(?<whole>\\d{0,18})(?:\\.(?<fraction>\\d{1,9}))?\\h*(?<unit>[a-z]++)\\h*");
    /** The usual abbreviations that HOCON lacks. */
    private static final Map<String, String> UNIT_ALIASES = Map.of(
            "msec", "ms", "msecs", "ms", "sec", "s", "secs", "s", "min", "m", "mins", "m", "hr", "h", "hrs", "h");

    private static final long SECONDS_PER_MINUTE = TimeUnit.MINUTES.toSeconds(1);
    private static final long SECONDS_PER_HOUR = TimeUnit.HOURS.toSeconds(1);
    private static final long SECONDS_PER_DAY = TimeUnit.DAYS.toSeconds(1);
    private static final long NANOS_PER_MILLI = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long NANOS_PER_SECOND = TimeUnit.SECONDS.toNanos(1);

    private Durations() {}

    /**
     * Parses one or more unsigned decimal numbers with their units, in any letter case. Unlike in plain HOCON, the unit
     * is required for all numbers except 0: HOCON would read {@code 30} as milliseconds, where most users mean seconds.
     * Each number is capped at about 292 years.
     *
     * @throws IllegalArgumentException if the text is not such a duration
     */
    public static Duration parse(String text) {
        String normalized = text.strip().toLowerCase(Locale.ROOT);
        if (normalized.equals("0")) {
            return Duration.ZERO;
        }
        Duration sum = Duration.ZERO;
        Matcher matcher = NUMBER_WITH_UNIT.matcher(normalized);
        do {
            if (!matcher.lookingAt()) {
                throw new IllegalArgumentException(ACCEPTED);
            }
            sum = sum.plus(parsePart(matcher));
            matcher.region(matcher.end(), normalized.length());
        } while (matcher.regionStart() < normalized.length());
        return sum;
    }

    private static Duration parsePart(Matcher part) {
        String unit = UNIT_ALIASES.getOrDefault(part.group("unit"), part.group("unit"));
        Duration whole = parseHocon("0" + part.group("whole") + unit);
        String fraction = part.group("fraction");
        if (fraction == null) {
            return whole;
        }
        // typesafe-config truncates a floating-point product, so 2.01s would be one nanosecond short and fail a check
        // for whole centiseconds. Round the fraction separately instead.

        long fractionNanos = Math.round(Double.parseDouble("0." + fraction)
                * (double) parseHocon("1" + unit).toNanos());
        return whole.plusNanos(fractionNanos);
    }

    private static Duration parseHocon(String text) {
        try {
            return ConfigValueFactory.fromAnyRef(text).atKey("duration").getDuration("duration");
        } catch (ConfigException.BadValue e) {
            throw new IllegalArgumentException(ACCEPTED, e);
        }
    }

    /** Formats a duration in a short form that {@link #parse} accepts, such as {@code 1.5s} or {@code 10m}. */
    public static String format(Duration duration) {
        long seconds = duration.toSeconds();
        long nanos = duration.toNanosPart();
        if (nanos == 0) {
            return formatWholeSeconds(seconds);
        }
        if (seconds == 0) {
            return formatDecimal(nanos / NANOS_PER_MILLI, nanos % NANOS_PER_MILLI, NANOS_PER_MILLI) + "ms";
        }
        return formatDecimal(seconds, nanos, NANOS_PER_SECOND) + "s";
    }

    private static String formatWholeSeconds(long seconds) {
        if (seconds <= SECONDS_PER_MINUTE || seconds % SECONDS_PER_MINUTE != 0) {
            return seconds + "s";
        }
        if (seconds % SECONDS_PER_DAY == 0) {
            return seconds / SECONDS_PER_DAY + "d";
        }
        if (seconds % SECONDS_PER_HOUR == 0) {
            return seconds / SECONDS_PER_HOUR + "h";
        }
        return seconds / SECONDS_PER_MINUTE + "m";
    }

    /**
     * Formats {@code whole + numerator / powerOfTen} without trailing zeros. It avoids {@code BigDecimal}, whose first
     * use delays the agent's start by 20 ms.
     */
    private static String formatDecimal(long whole, long numerator, long powerOfTen) {
        if (numerator == 0) {
            return Long.toString(whole);
        }
        String zeroPaddedFraction = Long.toString(powerOfTen + numerator).substring(1);
        return whole + "." + zeroPaddedFraction.replaceFirst("0+$", "");
    }
}
