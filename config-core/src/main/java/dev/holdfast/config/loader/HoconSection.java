package dev.holdfast.config.loader;

import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigOrigin;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueType;
import dev.holdfast.config.keywords.Keywords;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.Position;
import dev.holdfast.config.report.Suggestions;
import dev.holdfast.config.script.Command;
import dev.holdfast.config.text.Durations;
import dev.holdfast.config.text.ShellWords;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads one object of the HOCON tree. Each method reads one key, reports any error and continues with the default, so
 * one run finds all errors. {@link #rejectUnknownKeys} reports the keys that were not read.
 */
final class HoconSection {
    private static final Set<String> TRUE = Set.of("true", "yes", "on");
    private static final Set<String> FALSE = Set.of("false", "no", "off");

    private final ConfigReport report;
    private final String path;
    private final @Nullable ConfigObject object;
    private final boolean secret;
    private final Set<String> known = new LinkedHashSet<>();

    private HoconSection(ConfigReport report, String path, @Nullable ConfigObject object, boolean secret) {
        this.report = report;
        this.path = path;
        this.object = object;
        this.secret = secret;
    }

    /** The whole file. */
    static HoconSection root(ConfigReport report, ConfigObject object) {
        return new HoconSection(report, "", object, false);
    }

    /** The full name of a key of this section. */
    String path(String key) {
        return path.isEmpty() ? quoteKey(key) : path + "." + quoteKey(key);
    }

    /** Quotes a name if needed, for use in a full key. */
    static String quoteKey(String name) {
        return name.matches("[A-Za-z0-9_-]+") ? name : ConfigUtil.quoteString(name);
    }

    /** The full name of this section. */
    String path() {
        return path;
    }

    /** Whether the key is there and not null. */
    boolean has(String key) {
        return object != null && object.get(key) != null && object.get(key).valueType() != ConfigValueType.NULL;
    }

    /** Whether the key holds a block. */
    boolean isObject(String key) {
        return object != null && object.get(key) instanceof ConfigObject;
    }

    /** Whether the key holds a list without items. */
    boolean isEmptyList(String key) {
        return take(key) instanceof ConfigList list && list.isEmpty();
    }

    /** Returns the sorted keys of a section whose keys the user chooses. The caller must read each one. */
    SortedSet<String> keys() {
        return object == null ? Collections.emptySortedSet() : new TreeSet<>(object.keySet());
    }

    private @Nullable ConfigValue take(String key) {
        known.add(key);
        ConfigValue value = object == null ? null : object.get(key);
        if (value == null || value.valueType() == ConfigValueType.NULL) {
            return null;
        }
        report.recordPosition(path(key), position(value.origin()));
        return value;
    }

    private Position position(ConfigOrigin origin) {
        return KeyPositions.ofOrigin(report.file(), origin);
    }

    /** The section under a key; empty if it is not there. */
    HoconSection section(String key) {
        return section(key, secret);
    }

    /** The section under a key whose values are never shown. */
    HoconSection secretSection(String key) {
        return section(key, true);
    }

    private HoconSection section(String key, boolean secret) {
        ConfigValue value = take(key);
        if (value instanceof ConfigObject inner) {
            return new HoconSection(report, path(key), inner, secret);
        }
        if (value != null) {
            String shown = secret ? ConfigFault.HIDDEN : render(value);
            report.addFault(FaultReason.WRONG_TYPE, path(key), shown, "an object, " + key + " { ... }");
        }
        return new HoconSection(report, path(key), null, secret);
    }

    /** Returns the user-named sections under a key, sorted by name. */
    List<NamedSection> namedSections(String key) {
        HoconSection all = section(key);
        List<NamedSection> named = new ArrayList<>();
        if (all.object != null) {
            for (String name : new TreeSet<>(all.object.keySet())) {
                boolean present = all.has(name);
                HoconSection section = all.section(name);
                if (present) {
                    named.add(new NamedSection(name, section));
                }
            }
        }
        return named;
    }

    record NamedSection(String name, HoconSection section) {}

    /** A whole number of {@code min..max}. */
    int readInt(String key, int min, int max, int fallback) {
        String accepted = "a whole number " + min + ".." + max;
        return readOptional(key, accepted, text -> {
                    if (!text.matches("[+-]?\\d{1,18}")) {
                        throw new IllegalArgumentException(accepted);
                    }
                    long number = Long.parseLong(text);
                    if (number < min || number > max) {
                        throw new OutOfRangeException(accepted);
                    }
                    return (int) number;
                })
                .orElse(fallback);
    }

    /** A whole number of {@code min..max}, empty if the key is not there. */
    Optional<Integer> readOptionalInt(String key, int min, int max) {
        if (!has(key)) {
            known.add(key);
            return Optional.empty();
        }
        return Optional.of(readInt(key, min, max, min));
    }

    boolean readBoolean(String key, boolean fallback) {
        String accepted = "true or false";
        return readOptional(key, accepted, text -> {
                    String lower = text.toLowerCase(Locale.ROOT);
                    if (!TRUE.contains(lower) && !FALSE.contains(lower)) {
                        throw new IllegalArgumentException(accepted);
                    }
                    return TRUE.contains(lower);
                })
                .orElse(fallback);
    }

    /** True or false, empty if the key is not there. */
    Optional<Boolean> readOptionalBoolean(String key) {
        boolean present = has(key);
        boolean value = readBoolean(key, false);
        return present ? Optional.of(value) : Optional.empty();
    }

    /** A time of {@code min..max}. */
    Duration readDuration(String key, Duration min, Duration max, Duration fallback) {
        return readDuration(key, min, max, Duration.ofNanos(1), fallback, "");
    }

    /** A time of {@code min..max} in whole steps; {@code condition} tells the user when these limits apply. */
    Duration readDuration(String key, Duration min, Duration max, Duration step, Duration fallback, String condition) {
        String range = Durations.format(min) + ".." + Durations.format(max)
                + (step.toNanos() > 1 ? " in steps of " + Durations.format(step) : "") + condition;
        return readOptional(key, Durations.FORM + ", " + range, text -> {
                    Duration time = Durations.parse(text);
                    boolean whole = time.toSeconds() > 1L << 33 || time.toNanos() % step.toNanos() == 0;
                    if (time.compareTo(min) < 0 || time.compareTo(max) > 0 || !whole) {
                        throw new OutOfRangeException(range);
                    }
                    return time;
                })
                .orElse(fallback);
    }

    /** One of the constants, written in lower case with {@code -}. */
    <E extends Enum<E>> E readEnum(String key, List<E> choices, E fallback) {
        String accepted =
                String.join(", ", choices.stream().map(HoconSection::spelling).toList());
        return readOptional(
                        key,
                        accepted,
                        text -> choices.stream()
                                .filter(choice -> spelling(choice).equals(text.toLowerCase(Locale.ROOT)))
                                .findFirst()
                                .orElseThrow(() -> new OutOfRangeException(accepted)))
                .orElse(fallback);
    }

    private static String spelling(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Parses a value; empty if the key is missing or invalid.
     *
     * @param accepted the accepted form, for error messages
     * @param parse throws IllegalArgumentException; only an {@link OutOfRangeException} replaces {@code accepted}
     */
    <T> Optional<T> readOptional(String key, String accepted, Function<String, T> parse) {
        ConfigValue value = take(key);
        return value == null ? Optional.empty() : read(path(key), value, accepted, parse);
    }

    private <T> Optional<T> read(String key, ConfigValue value, String accepted, Function<String, T> parse) {
        if (isCompound(value)) {
            report.addFault(FaultReason.WRONG_TYPE, key, secret ? ConfigFault.HIDDEN : render(value), accepted);
            return Optional.empty();
        }
        String text = text(value);
        // A URL may hold a user's password.
        boolean hidden = secret || (text.contains("://") && text.contains("@"));
        String shown = hidden ? ConfigFault.HIDDEN : text.isEmpty() ? "\"\"" : text;
        try {
            return Optional.of(parse.apply(text));
        } catch (OutOfRangeException e) {
            report.addFault(FaultReason.OUT_OF_RANGE, key, shown, e.accepted());
        } catch (IllegalArgumentException e) {
            report.addFault(FaultReason.MALFORMED, key, shown, accepted);
        }
        return Optional.empty();
    }

    /** The items of a list that {@code parse} reads; wrong ones are reported and left out. */
    <T> List<ListItem<T>> readList(String key, String accepted, Function<String, T> parse) {
        List<ListItem<T>> items = new ArrayList<>();
        for (Item item : items(key, accepted, secret)) {
            read(item.path(), item.value(), accepted, parse)
                    .ifPresent(value -> items.add(new ListItem<>(item.path(), value)));
        }
        return items;
    }

    /** The items of a list: {@code parse} reads plain values, and {@code object} reads and finishes objects. */
    <T> List<ListItem<T>> readList(
            String key, String accepted, Function<String, T> parse, Function<HoconSection, Optional<T>> object) {
        List<ListItem<T>> items = new ArrayList<>();
        for (Item item : items(key, accepted, secret)) {
            Optional<T> value = item.value() instanceof ConfigObject inner
                    ? object.apply(new HoconSection(report, item.path(), inner, secret))
                    : read(item.path(), item.value(), accepted, parse);
            value.ifPresent(found -> items.add(new ListItem<>(item.path(), found)));
        }
        return items;
    }

    /** The items of a list of objects, which {@code object} reads and finishes. Errors never show a value. */
    <T> List<ListItem<T>> readSecretList(String key, String accepted, Function<HoconSection, Optional<T>> object) {
        List<ListItem<T>> items = new ArrayList<>();
        for (Item item : items(key, accepted, true)) {
            if (item.value() instanceof ConfigObject inner) {
                object.apply(new HoconSection(report, item.path(), inner, true))
                        .ifPresent(found -> items.add(new ListItem<>(item.path(), found)));
            } else {
                report.addFault(FaultReason.WRONG_TYPE, item.path(), ConfigFault.HIDDEN, accepted);
            }
        }
        return items;
    }

    /** An item of a list and its full name. */
    record ListItem<T>(String path, T value) {
        static <T> List<T> values(List<ListItem<T>> items) {
            return items.stream().map(ListItem::value).toList();
        }
    }

    /**
     * The commands of a list: each one string, split as a shell splits it, or a list of words.
     *
     * @param object reads and finishes an item that is an object
     */
    <T> List<T> readCommands(
            String key, String accepted, Function<Command, T> plain, Function<HoconSection, Optional<T>> object) {
        List<T> commands = new ArrayList<>();
        for (Item item : items(key, accepted, secret)) {
            Optional<T> read = item.value() instanceof ConfigObject inner
                    ? object.apply(new HoconSection(report, item.path(), inner, secret))
                    : CommandReader.read(report, item.path(), item.value(), CommandReader.ACCEPTED_ITEM)
                            .map(plain);
            read.ifPresent(commands::add);
        }
        return commands;
    }

    /** A list of words, or one string that is split as a shell splits it; empty if the key is not there or wrong. */
    List<String> readWords(String key, String accepted) {
        if (object != null && object.get(key) instanceof ConfigList) {
            return ListItem.values(readList(key, accepted, HoconSection::requireNonBlank));
        }
        return readOptional(key, accepted, text -> ShellWords.split(requireNonBlank(text)))
                .orElse(List.of());
    }

    /** A command: a list of words, or one string that is split as a shell splits it. */
    Optional<Command> readCommand(String key) {
        ConfigValue value = take(key);
        return value == null ? Optional.empty() : CommandReader.read(report, path(key), value, CommandReader.ACCEPTED);
    }

    /** As {@link #readOptional}, for a key that must be there. */
    <T> Optional<T> readRequired(String key, String accepted, Function<String, T> parse) {
        requirePresent(key, accepted);
        return readOptional(key, accepted, parse);
    }

    /** Reports a required key that is missing. */
    void requirePresent(String key, String accepted) {
        if (!has(key)) {
            report.addFault(FaultReason.MISSING, path(key), "", accepted);
        }
    }

    private record Item(String path, ConfigValue value) {}

    private List<Item> items(String key, String accepted, boolean hidden) {
        List<Item> items = new ArrayList<>();
        ConfigValue value = take(key);
        if (value instanceof ConfigList list) {
            for (int i = 0; i < list.size(); i++) {
                ConfigValue item = list.get(i);
                String itemPath = path(key) + "[" + i + "]";
                report.recordPosition(itemPath, position(item.origin()));
                items.add(new Item(itemPath, item));
            }
        } else if (value != null) {
            report.addFault(FaultReason.WRONG_TYPE, path(key), hidden ? ConfigFault.HIDDEN : render(value), accepted);
        }
        return items;
    }

    /** Reports every key that was not read. Hides its value, which may be a password under a mistyped key. */
    void rejectUnknownKeys() {
        if (object == null) {
            return;
        }
        for (String key : new TreeSet<>(object.keySet())) {
            if (!known.contains(key)) {
                ConfigValue value = object.get(key);
                if (value != null) {
                    report.recordPosition(path(key), position(value.origin()));
                }
                String keys = String.join(", ", known);
                String hint = keyForKeepalivedKeyword(key)
                        .map(holdfastKey -> "here it is " + holdfastKey)
                        .or(() -> Suggestions.closest(key, known).map(closest -> "did you mean " + closest + "?"))
                        .map(help -> help + " (" + keys + ")")
                        .orElse(keys);
                report.addFault(FaultReason.UNKNOWN_KEY, path(key), "", hint);
            }
        }
    }

    /** Returns Holdfast's key for a keepalived keyword. The keyword's note starts with that key. */
    private Optional<String> keyForKeepalivedKeyword(String keyword) {
        return Keywords.all().stream()
                .filter(candidate -> candidate.name().equals(keyword))
                .map(candidate -> candidate.note().replaceFirst("`?([a-z.-]*).*", "$1"))
                .filter(holdfastKey -> known.contains(holdfastKey.replaceFirst("\\..*", "")))
                .findFirst();
    }

    static String requireNonBlank(String text) {
        if (text.isBlank()) {
            throw new IllegalArgumentException("a name");
        }
        return text;
    }

    static boolean isCompound(ConfigValue value) {
        return value.valueType() == ConfigValueType.OBJECT || value.valueType() == ConfigValueType.LIST;
    }

    /** The scalar as it was written, so that 1.50 is not shown as 1.5. */
    static String text(ConfigValue value) {
        return value.valueType() == ConfigValueType.NULL
                ? "null"
                : value.atKey("value").getString("value");
    }

    /** Formats a value for a message. Hides the contents of lists and objects, which may be secret. */
    static String render(ConfigValue value) {
        return switch (value.valueType()) {
            case OBJECT -> "{...}";
            case LIST -> "[...]";
            case NULL -> "null";
            default -> text(value);
        };
    }

    /** Thrown for a value that is well-formed but not accepted. */
    static final class OutOfRangeException extends IllegalArgumentException {
        private static final long serialVersionUID = 1L;

        private final String accepted;

        OutOfRangeException(String accepted) {
            super(accepted);
            this.accepted = accepted;
        }

        String accepted() {
            return accepted;
        }
    }
}
