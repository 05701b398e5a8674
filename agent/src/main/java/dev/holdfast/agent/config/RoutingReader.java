package dev.holdfast.agent.config;

import dev.holdfast.agent.config.HoconSection.Placed;
import dev.holdfast.vrrp.engine.spec.Routing;
import dev.holdfast.vrrp.engine.spec.VirtualRoute;
import dev.holdfast.vrrp.engine.spec.VirtualRule;
import java.util.List;
import java.util.function.Function;

/** Reads the routes and rules of one instance: each one string, as {@code ip route} and {@code ip rule} write it. */
final class RoutingReader {
    private static final String ROUTES = "a list of routes, such as \"default via 10.0.0.1 dev eth0 table 100\"";
    private static final String RULES = "a list of rules, such as \"from 10.0.0.70 table 100\"";

    private RoutingReader() {}

    static Routing read(HoconSection instance) {
        List<Placed<VirtualRoute>> routes =
                instance.list("routes", ROUTES, withParserReason("a route", VirtualRoute::parse));
        List<Placed<VirtualRule>> rules = instance.list("rules", RULES, withParserReason("a rule", VirtualRule::parse));
        return new Routing(Placed.values(routes), Placed.values(rules));
    }

    /** Adds the parser's reason to the error, because the full syntax is too long to show. */
    private static <T> Function<String, T> withParserReason(String what, Function<String, T> parse) {
        return text -> {
            try {
                return parse.apply(text);
            } catch (IllegalArgumentException e) {
                throw new HoconSection.OutOfRangeException(
                        what + " as described in docs/reference/configuration.md: " + e.getMessage());
            }
        };
    }
}
