package dev.holdfast.config.loader;

import dev.holdfast.config.loader.HoconSection.ListItem;
import dev.holdfast.vrrp.engine.spec.Routing;
import dev.holdfast.vrrp.engine.spec.VirtualRoute;
import dev.holdfast.vrrp.engine.spec.VirtualRule;
import java.util.List;
import java.util.function.Function;

/**
 * Reads the routes and routing policy rules that a VRRP instance installs while it is MASTER. Each is a string
 * in the syntax of {@code ip route} or {@code ip rule}.
 */
final class RoutingReader {
    // The ACCEPTED_ constants describe valid values in error messages.
    private static final String ACCEPTED_ROUTES =
            "a list of routes, such as \"default via 192.168.1.1 dev eth0 table 100\"";
    private static final String ACCEPTED_RULES = "a list of rules, such as \"from 192.168.1.70 table 100\"";

    private RoutingReader() {}

    static Routing read(HoconSection instance) {
        List<ListItem<VirtualRoute>> routes =
                instance.readList("routes", ACCEPTED_ROUTES, withParserReason("a route", VirtualRoute::parse));
        List<ListItem<VirtualRule>> rules =
                instance.readList("rules", ACCEPTED_RULES, withParserReason("a rule", VirtualRule::parse));
        return new Routing(ListItem.values(routes), ListItem.values(rules));
    }

    /** Wraps a parser so that the fault includes the parser's own message. The full syntax is too long to show. */
    private static <T> Function<String, T> withParserReason(String itemDescription, Function<String, T> parse) {
        return text -> {
            try {
                return parse.apply(text);
            } catch (IllegalArgumentException e) {
                throw new OutOfRangeException(
                        itemDescription + " as described in docs/reference/configuration.md: " + e.getMessage());
            }
        };
    }
}
