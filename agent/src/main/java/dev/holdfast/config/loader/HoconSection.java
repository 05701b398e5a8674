package dev.holdfast.config.loader;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigList;
import com.typesafe.config.ConfigObject;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueType;
import dev.holdfast.config.keywords.Keywords;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.Suggestions;
import dev.holdfast.config.script.Command;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * One object of the user's HOCON file, from which the reader classes read typed values. An invalid value is reported
 * to the {@link ConfigReport} and then treated as missing, so that one run finds all errors. After reading all keys
 * that it supports, a reader calls {@link #rejectUnknownKeys}.
 *
 * <p>Missing values fall back to {@code reference.conf}. The fallback is applied key by key instead of merging the two
 * trees, because a merge would lose the line numbers of sections, and which keys the user has set.
 *
 * <p>The parameters {@code accepted} and {@code parser} have the same meaning as in {@link ValueType}.
 */
final class HoconSection {
    /** The defaults. Unlike with {@code ConfigFactory.defaultReference()}, system properties cannot override them. */
    static final Config REFERENCE =
            ConfigFactory.parseResources(HoconSection.class, "/reference.conf").resolve();

    /** Describes, in error messages, what is wrong with a value that has bytes of another encoding. */
    static final String ACCEPTED_ENCODING = "valid UTF-8; convert the file, for example with iconv -f latin1 -t utf-8";

    private static final ConfigObject EMPTY = ConfigFactory.empty().root();

    private final ConfigReport report;
    private final String path;
    private final ConfigObject userValues;
    private final ConfigObject defaults;

    /** Whether error messages must hide the values of this section. */
    private final boolean secret;

    /** The keys that the reader has asked for so far, whether or not they are set. */
    private final Set<String> knownKeys = new LinkedHashSet<>();

    /** A subsection whose name the user has chosen, such as a VRRP instance. */
    record NamedSection(String name, HoconSection section) {}

    /** An item of a list, with its full key for error messages, such as {@code holdfast.peers.seeds[0]}. */
    record ListItem<T>(String path, T value) {
        static <T> List<T> values(List<ListItem<T>> items) {
            return items.stream().map(ListItem::value).toList();
        }
    }

    private HoconSection(
            ConfigReport report, String path, ConfigObject userValues, ConfigObject defaults, boolean secret) {
        this.report = report;
        this.path = path;
        this.userValues = userValues;
        this.defaults = defaults;
        this.secret = secret;
    }

    /** Returns the section for the top level of a file. */
    static HoconSection root(ConfigReport report, ConfigObject userValues) {
        return new HoconSection(report, "", userValues, REFERENCE.root(), /* secret= */ false);
    }

    /**
     * Returns a copy of this section that takes its defaults from {@code holdfast-templates} in reference.conf. Named
     * sections and list items need a template, because they have no fixed path. Call this before reading any key.
     */
    HoconSection withTemplate(String template) {
        return new HoconSection(
                report, path, userValues, REFERENCE.getObject("holdfast-templates." + template), secret);
    }

    /** Returns the full key of this section. */
    String path() {
        return path;
    }

    /** Returns the full key of an entry of this section. */
    String path(String key) {
        return path.isEmpty() ? quoteKey(key) : path + "." + quoteKey(key);
    }

    /** Quotes a name if needed, for use in a full key. */
    static String quoteKey(String name) {
        return name.matches("[A-Za-z0-9_-]+") ? name : ConfigUtil.quoteString(name);
    }

    /** Returns whether the user has set the key. Defaults and an explicit {@code null} do not count. */
    boolean has(String key) {
        return findUserValue(key).isPresent();
    }

    /** Returns whether the user has set the key to an object. */
    boolean isObject(String key) {
        return userValues.get(key) instanceof ConfigObject;
    }

    /** Returns whether the user has set the key to an empty list. */
    boolean isEmptyList(String key) {
        return consume(key)
                .filter(value -> value instanceof ConfigList list && list.isEmpty())
                .isPresent();
    }

    /** Returns the keys that the user has written. */
    SortedSet<String> keys() {
        return new TreeSet<>(userValues.keySet());
    }

    /** Reports a fault if the user has not set the key. */
    void requirePresent(String key, String accepted) {
        if (!has(key)) {
            report.addFault(FaultReason.MISSING, path(key), accepted);
        }
    }

    /** Returns a subsection whose values never appear in error messages. */
    HoconSection secretSection(String key) {
        return section(key, /* hideValues= */ true);
    }

    /** Returns a subsection. If the user has not written it, it contains only defaults. */
    HoconSection section(String key) {
        return section(key, secret);
    }

    private HoconSection section(String key, boolean hideValues) {
        ConfigObject innerDefaults = defaults.get(key) instanceof ConfigObject object ? object : EMPTY;
        ConfigValue value = consume(key).orElse(EMPTY);
        if (value instanceof ConfigObject object) {
            return new HoconSection(report, path(key), object, innerDefaults, hideValues);
        }
        reportWrongType(path(key), value, hideValues, "an object, " + key + " { ... }");
        return new HoconSection(report, path(key), EMPTY, innerDefaults, hideValues);
    }

    /** Returns the user-named sections under a key, sorted by name. */
    List<NamedSection> namedSections(String key) {
        HoconSection parent = section(key);
        return parent.keys().stream()
                .filter(parent::has)
                .map(name -> new NamedSection(name, parent.section(name)))
                .toList();
    }

    /** Returns the user's value, or else the default, which reference.conf must contain. */
    <T> T read(String key, ValueType<T> type) {
        return read(key, type.accepted(), type.parser());
    }

    <T> T read(String key, String accepted, Function<String, T> parser) {
        return readOptional(key, accepted, parser)
                .orElseGet(() -> parser.apply(defaults.toConfig().getString(key)));
    }

    /** Returns the user's value; empty if it is missing or invalid. Use this for keys without a constant default. */
    <T> Optional<T> readOptional(String key, ValueType<T> type) {
        return readOptional(key, type.accepted(), type.parser());
    }

    <T> Optional<T> readOptional(String key, String accepted, Function<String, T> parser) {
        return consume(key).flatMap(value -> parseScalar(path(key), value, accepted, parser));
    }

    /** Returns the user's value. If it is missing or invalid, reports a fault and returns empty. */
    <T> Optional<T> readRequired(String key, String accepted, Function<String, T> parser) {
        requirePresent(key, accepted);
        return readOptional(key, accepted, parser);
    }

    /** Reads a list of scalars, and skips the invalid ones. */
    <T> List<ListItem<T>> readList(String key, String accepted, Function<String, T> parser) {
        return readItems(key, accepted, secret, (itemPath, value) -> parseScalar(itemPath, value, accepted, parser));
    }

    /** Like {@link #readList}, but also accepts the items in one string, as on the command line. */
    <T> List<T> readListOrString(String key, String accepted, Function<String, T> parser) {
        if (findUserValue(key).filter(value -> !isCompound(value)).isEmpty()) {
            return ListItem.values(readList(key, accepted, parser));
        }
        ValueType<List<T>> list = new ValueType<>(accepted, parser).list();
        return readOptional(key, list).orElse(List.of());
    }

    /** Reads a list in which each item is either a scalar for {@code parser} or an object for {@code objectReader}. */
    <T> List<ListItem<T>> readList(
            String key, String accepted, Function<String, T> parser, Function<HoconSection, Optional<T>> objectReader) {
        return readItems(key, accepted, secret, (itemPath, value) -> {
            if (value instanceof ConfigObject object) {
                return objectReader.apply(new HoconSection(report, itemPath, object, EMPTY, secret));
            }
            return parseScalar(itemPath, value, accepted, parser);
        });
    }

    /** Reads a list of objects whose values never appear in error messages. */
    <T> List<ListItem<T>> readSecretList(
            String key, String accepted, Function<HoconSection, Optional<T>> objectReader) {
        return readItems(
                key,
                accepted,
                /* hideValues= */ true,
                (itemPath, value) -> {
                    if (value instanceof ConfigObject object) {
                        return objectReader.apply(
                                new HoconSection(report, itemPath, object, EMPTY, /* secret= */ true));
                    }
                    report.addFault(FaultReason.WRONG_TYPE, itemPath, ConfigFault.HIDDEN, accepted);
                    return Optional.empty();
                });
    }

    /** Reads a list in which each item is a command for {@code commandMapper} or an object for {@code objectReader}. */
    <T> List<T> readCommands(
            String key,
            String accepted,
            Function<Command, T> commandMapper,
            Function<HoconSection, Optional<T>> objectReader) {
        return ListItem.values(readItems(key, accepted, secret, (itemPath, value) -> {
            if (value instanceof ConfigObject object) {
                return objectReader.apply(new HoconSection(report, itemPath, object, EMPTY, secret));
            }
            return CommandReader.read(report, itemPath, value, CommandReader.ACCEPTED_ITEM)
                    .map(commandMapper);
        }));
    }

    /** Reads a command; empty if it is missing or invalid. */
    Optional<Command> readCommand(String key) {
        return consume(key).flatMap(value -> CommandReader.read(report, path(key), value, CommandReader.ACCEPTED));
    }

    /** Reports every key that was not read. Its value is not shown, because it may be a password under a mistyped key. */
    void rejectUnknownKeys() {
        for (String key : keys()) {
            if (!knownKeys.contains(key)) {
                recordPosition(path(key), Objects.requireNonNull(userValues.get(key)));
                RemovedKeys.findAdvice(path(key))
                        .ifPresentOrElse(
                                advice -> report.addFault(FaultReason.REMOVED_KEY, path(key), advice),
                                () -> report.addFault(FaultReason.UNKNOWN_KEY, path(key), describeAlternatives(key)));
            }
        }
    }

    private String describeAlternatives(String unknownKey) {
        return findKeyForKeepalivedKeyword(unknownKey)
                .map(key -> "the Holdfast equivalent is " + key)
                .or(() -> Suggestions.closest(unknownKey, knownKeys).map(key -> "did you mean " + key + "?"))
                .orElseGet(() -> "valid keys here: " + String.join(", ", knownKeys));
    }

    /** Returns the key of this section that replaces a keepalived keyword. The keyword's note starts with that key. */
    private Optional<String> findKeyForKeepalivedKeyword(String keyword) {
        return Keywords.all().stream()
                .filter(candidate -> candidate.name().equals(keyword))
                .map(candidate -> candidate.note().replaceFirst("`?([a-z.-]*).*", "$1"))
                .filter(holdfastKey -> knownKeys.contains(holdfastKey.replaceFirst("\\..*", "")))
                .findFirst();
    }

    private Optional<ConfigValue> findUserValue(String key) {
        return Optional.ofNullable(userValues.get(key)).filter(value -> value.valueType() != ConfigValueType.NULL);
    }

    /** Returns the user's value, marks the key as known and records its position. */
    private Optional<ConfigValue> consume(String key) {
        knownKeys.add(key);
        Optional<ConfigValue> userValue = findUserValue(key);
        userValue.ifPresent(value -> recordPosition(path(key), value));
        return userValue;
    }

    private void recordPosition(String fullKey, ConfigValue value) {
        report.recordPosition(fullKey, KeyPositions.ofOrigin(report.file(), value.origin()));
    }

    private <T> List<ListItem<T>> readItems(
            String key, String accepted, boolean hideValues, BiFunction<String, ConfigValue, Optional<T>> itemReader) {
        Optional<ConfigValue> value = consume(key).or(() -> Optional.ofNullable(defaults.get(key)));
        if (value.isEmpty()) {
            return List.of();
        }
        if (!(value.get() instanceof ConfigList list)) {
            String advice = "; write the list in brackets, " + key + " = [ ... ]";
            reportWrongType(path(key), value.get(), hideValues, accepted + advice);
            return List.of();
        }
        List<ListItem<T>> items = new ArrayList<>();
        for (int i = 0; i < list.size(); i++) {
            String itemPath = path(key) + "[" + i + "]";
            recordPosition(itemPath, list.get(i));
            itemReader.apply(itemPath, list.get(i)).ifPresent(item -> items.add(new ListItem<>(itemPath, item)));
        }
        return List.copyOf(items);
    }

    private <T> Optional<T> parseScalar(
            String fullKey, ConfigValue value, String accepted, Function<String, T> parser) {
        if (isCompound(value)) {
            reportWrongType(fullKey, value, secret, accepted);
            return Optional.empty();
        }
        String text = text(value);
        if (ConfigFileReader.hasInvalidBytes(text)) {
            report.addFault(FaultReason.MALFORMED, fullKey, toDisplayValue(text), ACCEPTED_ENCODING);
            return Optional.empty();
        }
        try {
            return Optional.of(parser.apply(text));
        } catch (OutOfRangeException e) {
            report.addFault(FaultReason.OUT_OF_RANGE, fullKey, toDisplayValue(text), e.accepted());
        } catch (IllegalArgumentException e) {
            String hint = IpAddress.hasLeadingZero(text) ? "; remove the leading zeros, which can mean octal" : "";
            report.addFault(FaultReason.MALFORMED, fullKey, toDisplayValue(text), accepted + hint);
        }
        return Optional.empty();
    }

    private String toDisplayValue(String text) {
        boolean isUrlWithCredentials = text.contains("://") && text.contains("@");
        if (secret || isUrlWithCredentials) {
            return ConfigFault.HIDDEN;
        }
        return text.isEmpty() ? "\"\"" : text;
    }

    private void reportWrongType(String fullKey, ConfigValue value, boolean hideValue, String accepted) {
        report.addFault(FaultReason.WRONG_TYPE, fullKey, hideValue ? ConfigFault.HIDDEN : render(value), accepted);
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

    /** Returns a scalar as it was written, so that 1.50 is not shown as 1.5. */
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
}
