package dev.holdfast.keepalived;

import dev.holdfast.config.loader.KeyPositions;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.Position;
import java.util.List;
import java.util.Map;

/**
 * The result of converting a keepalived.conf to HOCON.
 *
 * @param file the name of the keepalived.conf
 * @param hocon the converted text, which is not usable if there are faults
 * @param faults the errors in the keepalived.conf
 * @param warnings the settings that were dropped or changed
 * @param sources the original line of each HOCON key, by the full key
 */
record ConversionResult(
        String file,
        String hocon,
        List<ConfigFault> faults,
        List<ConfigWarning> warnings,
        Map<String, Source> sources) {
    /** The keywords for required HOCON keys. A missing key has no source from which to take its label. */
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
     * Converts the text of a keepalived.conf. Errors are returned in {@link #faults} instead of being thrown.
     *
     * @param file the name of the file; includes are relative to its directory
     */
    static ConversionResult of(String file, String text, ImportContext context) {
        return new Converter(file, context).convert(text);
    }

    /**
     * Returns the position of a HOCON key in the keepalived.conf, or that of its enclosing block if the key is missing.
     */
    Position position(String key) {
        Source source = sources.get(KeyPositions.nearest(sources.keySet(), key));
        return source == null ? Position.of(file) : source.position();
    }

    /**
     * Returns the name of a HOCON key in terms of the keepalived.conf, such as {@code vrrp_instance VI_1: priority}.
     */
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
