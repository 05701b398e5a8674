package dev.holdfast.keepalived;

import dev.holdfast.config.loader.KeyPositions;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.Position;
import java.util.List;
import java.util.Map;

/**
 * A keepalived.conf in HOCON.
 *
 * @param file the name of the keepalived.conf
 * @param hocon the converted text; not usable if there are faults
 * @param faults what could not be understood
 * @param warnings what was not carried over, and what was corrected
 * @param sources where the keys of the HOCON come from
 */
record ConversionResult(
        String file,
        String hocon,
        List<ConfigFault> faults,
        List<ConfigWarning> warnings,
        Map<String, Source> sources) {
    private static final Map<String, String> KEYWORDS_BY_KEY = Map.of(
            "interface", "interface",
            "virtual-router-id", "virtual_router_id",
            "addresses", "virtual_ipaddress",
            "members", "group",
            "peers", "unicast_peer",
            "password", "auth_pass",
            "command", "script",
            "instances", "vrrp_instance");

    ConversionResult {
        faults = List.copyOf(faults);
        warnings = List.copyOf(warnings);
        sources = Map.copyOf(sources);
    }

    /**
     * Converts; never fails, but says what is wrong in {@link #faults}.
     *
     * @param file the file's name; includes are relative to its directory
     * @param text its text
     * @param context what else the outcome depends on
     */
    static ConversionResult of(String file, String text, ImportContext context) {
        return new Converter(file, context).convert(text);
    }

    /** The position of a HOCON key in keepalived.conf, or of its enclosing block if it is missing. */
    Position position(String key) {
        Source source = sources.get(KeyPositions.nearest(sources.keySet(), key));
        return source == null ? Position.of(file) : source.position();
    }

    /** What a key of the HOCON is called in the keepalived.conf. */
    String label(String key) {
        String nearest = KeyPositions.nearest(sources.keySet(), key);
        Source source = sources.get(nearest);
        String last = key.substring(key.lastIndexOf('.') + 1);
        if (source == null) {
            return KEYWORDS_BY_KEY.getOrDefault(last, key);
        }
        String keyword = nearest.equals(key) ? null : KEYWORDS_BY_KEY.get(last);
        return keyword == null || source.label().endsWith(keyword) ? source.label() : source.label() + ": " + keyword;
    }
}
