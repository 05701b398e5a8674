package dev.holdfast.keepalived;

import dev.holdfast.keepalived.HoconWriter.Item;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Converts the protocol options of one instance or of {@code global_defs}, such as {@code strict_mode}. */
final class ProtocolOptions {
    private static final String DOWN_TIMER = "down-timer-adverts";
    private static final String CHECKSUM = "v3-checksum-as-v2";
    private static final List<String> KEYS = List.of(
            "strict", "skip-check-adv-addr", "lower-prio-no-advert", "higher-prio-send-advert", DOWN_TIMER, CHECKSUM);
    /** This key belongs in the {@code unicast} section, so {@link TransportOptions} writes it. */
    private static final String PEERS_ONLY = "peers-only";

    private static final Map<String, String> GLOBAL_KEYWORDS = Map.of(
            "vrrp_check_unicast_src", PEERS_ONLY,
            "v3_checksum_as_v2", CHECKSUM,
            "vrrp_strict", "strict",
            "vrrp_skip_check_adv_addr", "skip-check-adv-addr",
            "vrrp_lower_prio_no_advert", "lower-prio-no-advert",
            "vrrp_higher_prio_send_advert", "higher-prio-send-advert",
            "vrrp_down_timer_adverts", DOWN_TIMER);
    private static final Map<String, String> INSTANCE_KEYWORDS = Map.of(
            "check_unicast_src", PEERS_ONLY,
            "v3_checksum_as_v2", CHECKSUM,
            "strict_mode", "strict",
            "skip_check_adv_addr", "skip-check-adv-addr",
            "lower_prio_no_advert", "lower-prio-no-advert",
            "higher_prio_send_advert", "higher-prio-send-advert",
            "down_timer_adverts", DOWN_TIMER);

    private final Diagnostics diagnostics;
    private final ValueParser values;
    private final Map<String, String> keywords;
    private final Map<String, Item> settings = new HashMap<>();

    private ProtocolOptions(Diagnostics diagnostics, ValueParser values, Map<String, String> keywords) {
        this.diagnostics = diagnostics;
        this.values = values;
        this.keywords = keywords;
    }

    static ProtocolOptions global(Diagnostics diagnostics, ValueParser values) {
        return new ProtocolOptions(diagnostics, values, GLOBAL_KEYWORDS);
    }

    static ProtocolOptions ofInstance(Diagnostics diagnostics, ValueParser values) {
        return new ProtocolOptions(diagnostics, values, INSTANCE_KEYWORDS);
    }

    /** Reads the statement; returns false if its keyword is not handled here. */
    boolean read(Statement statement, String label) {
        String key = keywords.get(statement.keyword());
        if (key == null) {
            return false;
        }
        Optional<Item> value = key.equals(DOWN_TIMER) ? values.number(statement, label) : values.flag(statement, label);
        value.ifPresent(item -> diagnostics.putOnce(settings, key, item));
        return true;
    }

    /** Returns whether the instance is in strict mode, through its own setting or the global one. */
    boolean isStrict(ProtocolOptions global) {
        return isEnabled("strict", global);
    }

    /**
     * Returns the line {@code vrrp_strict off}, if that is why the instance is not strict. Call this only if it is not.
     */
    Optional<Item> globalStrictOff(ProtocolOptions global) {
        return settings.containsKey("strict") ? Optional.empty() : Optional.ofNullable(global.settings.get("strict"));
    }

    /** Returns whether a unicast instance accepts advertisements only from its peers. */
    boolean acceptsPeersOnly(ProtocolOptions global) {
        return isEnabled(PEERS_ONLY, global);
    }

    private boolean isEnabled(String key, ProtocolOptions global) {
        Item own = settings.getOrDefault(key, global.settings.get(key));
        return own != null && own.rendered().equals("true");
    }

    /** Resets the options that strict mode forbids, as keepalived does. */
    void applyStrictMode(ProtocolOptions global, Source instance) {
        reset("higher-prio-send-advert", "false", global, instance);
        reset(DOWN_TIMER, "3", global, instance);
        // In keepalived strict mode implies this option.
        settings.put(
                "lower-prio-no-advert",
                new Item(
                        "true",
                        settings.containsKey("lower-prio-no-advert")
                                ? settings.get("lower-prio-no-advert").source()
                                : instance));
    }

    private void reset(String key, String value, ProtocolOptions global, Source instance) {
        Item configured = settings.getOrDefault(key, global.settings.get(key));
        if (configured != null && !configured.rendered().equals(value)) {
            Source source = settings.containsKey(key) ? configured.source() : instance;
            diagnostics.warnNotConverted(
                    source, "strict mode does not allow " + key.replace('-', '_') + ", and keepalived resets it too");
            settings.put(key, new Item(value, source));
        }
    }

    void write(HoconWriter writer, ProtocolOptions global) {
        global.settings.forEach(settings::putIfAbsent);
        writer.putAll(KEYS, settings);
    }
}
