package dev.holdfast.keepalived;

import dev.holdfast.config.keywords.Keywords.Block;
import dev.holdfast.keepalived.HoconWriter.Item;
import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Converts the settings for gratuitous ARP and IPv6 neighbor advertisements to an {@code announce} section. An object
 * holds the settings of {@code global_defs}, of one instance, or of one {@code garp_group}.
 */
final class GarpOptions {
    /** The HOCON keys, in output order. */
    private static final List<String> KEYS = List.of(
            "repeat",
            "delay",
            "lower-priority-repeat",
            "lower-priority-delay",
            "refresh",
            "refresh-repeat",
            "arp-interval",
            "na-interval");

    private static final Map<String, String> KEYS_BY_KEYWORD = Map.of(
            "garp_master_repeat", "repeat",
            "garp_master_delay", "delay",
            "garp_lower_prio_repeat", "lower-priority-repeat",
            "garp_lower_prio_delay", "lower-priority-delay",
            "garp_master_refresh", "refresh",
            "garp_master_refresh_repeat", "refresh-repeat",
            "garp_interval", "arp-interval",
            "gna_interval", "na-interval");

    private static final String CAPPED = "is lowered to Holdfast's limit of ";
    private static final List<String> INTERVAL_KEYS = List.of("arp-interval", "na-interval");

    private final Diagnostics diagnostics;
    private final ValueParser values;
    private final Map<String, Item> settings = new TreeMap<>();
    private Optional<Source> minGarp = Optional.empty();
    private Optional<ExtraInterval> extraInterval = Optional.empty();
    private Optional<Duration> refresh = Optional.empty();

    /** The value of {@code garp_extra_if}: how often keepalived announces the VIPs that are on other interfaces. */
    private record ExtraInterval(Duration interval, Source source) {}

    GarpOptions(Diagnostics diagnostics, ValueParser values) {
        this.diagnostics = diagnostics;
        this.values = values;
    }

    /**
     * Reads the statement; returns false if its keyword is not handled here.
     *
     * @param name the keyword, without the {@code vrrp_} prefix that it has in {@code global_defs}
     */
    boolean read(String name, Statement statement, String label) {
        switch (name) {
            case "garp_extra_if", "vmac_garp_intvl" -> readExtraInterval(statement, label);
            case "min_garp" -> readMinGarp(statement, label);
            default -> {
                String key = KEYS_BY_KEYWORD.get(name);
                if (key == null) {
                    return false;
                }
                readSetting(key, statement, label);
            }
        }
        return true;
    }

    private void readSetting(String key, Statement statement, String label) {
        Source source = new Source(statement.at(), label);
        if (key.endsWith("repeat")) {
            values.number(statement, label)
                    .ifPresent(item -> diagnostics.putOnce(settings, key, atLeastOnce(key, capped(item))));
        } else {
            Duration max = INTERVAL_KEYS.contains(key) ? AnnounceSpec.MAX_INTERVAL : AnnounceSpec.MAX_DELAY;
            values.seconds(statement, label)
                    .map(time -> capped(time, max, source))
                    .ifPresent(time -> {
                        diagnostics.putOnce(settings, key, ValueParser.time(time, source));
                        if (key.equals("refresh")) {
                            refresh = Optional.of(time);
                        }
                    });
        }
    }

    private Item capped(Item count) {
        if (Integer.parseInt(count.rendered()) <= AnnounceSpec.MAX_REPEAT) {
            return count;
        }
        diagnostics.warnNotConverted(count.source(), CAPPED + AnnounceSpec.MAX_REPEAT);
        return new Item(String.valueOf(AnnounceSpec.MAX_REPEAT), count.source());
    }

    private Duration capped(Duration time, Duration max, Source source) {
        if (time.compareTo(max) <= 0) {
            return time;
        }
        diagnostics.warnNotConverted(source, CAPPED + max.toSeconds() + " s");
        return max;
    }

    /** Treats a count of 0 as 1, as keepalived does. The exception is the lower-priority count, where 0 means never. */
    private Item atLeastOnce(String key, Item item) {
        if (!item.rendered().equals("0") || key.startsWith("lower-priority")) {
            return item;
        }
        diagnostics.warnNotConverted(item.source(), "0 is treated as 1, as in keepalived");
        return new Item("1", item.source());
    }

    /** Reads {@code vrrp_min_garp}, which announces each VIP only once. Explicit settings override it. */
    private void readMinGarp(Statement statement, String label) {
        if (values.hasBlock(statement, label)) {
            return;
        }
        boolean enabled = statement.arguments().isEmpty()
                || List.of("true", "on", "yes")
                        .contains(statement.arguments().getFirst().text());
        if (enabled) {
            minGarp = Optional.of(new Source(statement.at(), label));
        }
    }

    /**
     * Reads {@code garp_extra_if [all] SECONDS}. The word {@code all} makes no difference, because Holdfast's periodic
     * refresh always announces each VIP on its own interface.
     */
    private void readExtraInterval(Statement statement, String label) {
        List<Statement.Word> words = statement.arguments().stream()
                .filter(word -> !word.text().equals("all"))
                .toList();
        Statement seconds = new Statement(statement.at(), statement.keyword(), words, statement.block());
        values.seconds(seconds, label)
                .filter(interval -> !interval.isZero())
                .map(interval -> capped(interval, AnnounceSpec.MAX_DELAY, new Source(statement.at(), label)))
                .ifPresent(interval ->
                        extraInterval = Optional.of(new ExtraInterval(interval, new Source(statement.at(), label))));
    }

    /** Copies the intervals of the {@code garp_group} that contains the instance's interface. */
    void joinGroup(GarpOptions group) {
        for (String key : INTERVAL_KEYS) {
            Item item = group.settings.get(key);
            if (item != null) {
                settings.put(key, item);
            }
        }
    }

    /**
     * Writes an instance's {@code announce} section, with the global settings as defaults. An empty section is omitted.
     */
    void write(HoconWriter writer, GarpOptions global) {
        expandShorthands();
        global.expandShorthands();
        global.settings.forEach(settings::putIfAbsent);
        // In keepalived, the lower-priority settings default to the global repeat and delay, not to the instance's.
        for (String key : List.of("repeat", "delay")) {
            Item item = global.settings.get(key);
            if (item != null) {
                settings.putIfAbsent("lower-priority-" + key, item);
            }
        }
        if (!settings.isEmpty()) {
            writer.open("announce");
            writer.putAll(KEYS, settings);
            writer.close();
        }
    }

    /** Converts {@code garp_extra_if} and {@code vrrp_min_garp} into the settings that they imply. */
    private void expandShorthands() {
        extraInterval
                .filter(extra -> refresh.filter(
                                current -> !current.isZero() && current.compareTo(extra.interval()) <= 0)
                        .isEmpty())
                .ifPresent(extra -> settings.put("refresh", ValueParser.time(extra.interval(), extra.source())));
        minGarp.ifPresent(source -> {
            settings.putIfAbsent("repeat", new Item("1", source));
            settings.putIfAbsent("delay", new Item("0s", source));
            settings.putIfAbsent("refresh", new Item("0s", source));
        });
    }

    /** A {@code garp_group}, which sets the minimum interval between announcements for a set of interfaces. */
    static final class GarpGroup {
        private final Set<String> interfaces = new HashSet<>();
        private final GarpOptions intervals;

        GarpGroup(Diagnostics diagnostics, ValueParser values, Statement section) {
            this.intervals = new GarpOptions(diagnostics, values);
            for (Statement statement : section.inner()) {
                String label = "garp_group: " + statement.keyword();
                switch (statement.keyword()) {
                    case "interface" -> values.word(statement, label).ifPresent(interfaces::add);
                    case "interfaces" -> {
                        for (Statement entry : statement.inner()) {
                            interfaces.add(entry.keyword());
                            entry.words().forEach(interfaces::add);
                        }
                        diagnostics.warnNotConverted(
                                statement.at(), label, "the intervals apply to each interface separately");
                    }
                    case "garp_interval", "gna_interval" -> intervals.read(statement.keyword(), statement, label);
                    default ->
                        diagnostics.warnIgnoredKeyword(statement.at(), label, Block.GARP_GROUP, statement.keyword());
                }
            }
        }

        /** Applies the intervals to an instance if its interface belongs to this group. */
        void applyTo(String interfaceName, GarpOptions instance) {
            if (interfaces.contains(interfaceName)) {
                instance.joinGroup(intervals);
            }
        }
    }
}
