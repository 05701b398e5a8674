package dev.holdfast.swarm.core.cluster;

import java.net.InetAddress;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Evaluates a placement constraint as {@code constraint.NodeMatches} in SwarmKit does. */
final class Constraint {
    /** Matches the known keys in any letter case. Only the name of a label is case-sensitive. */
    private static final Pattern SYNTAX =
            Pattern.compile("(?i)\\s*(?:(?<labels>(?:node|engine)\\.labels\\.)(?<label>[\\w.-]+)"
                    + "|(?<key>node\\.(?:id|hostname|ip|role|platform\\.(?:os|arch))))"
                    + "\\s*(?<operator>[=!]=)\\s*(?<value>.*?)\\s*");

    private Constraint() {}

    /** Returns whether a node with these attributes meets the constraint, or empty if that is not understood. */
    static Optional<Boolean> evaluate(String constraint, Map<String, String> attributes) {
        Matcher parts = SYNTAX.matcher(constraint);
        if (!parts.matches()) {
            return Optional.empty();
        }
        String key = parts.group("key") != null
                ? parts.group("key").toLowerCase(Locale.ROOT)
                : parts.group("labels").toLowerCase(Locale.ROOT) + parts.group("label");
        String actual = attributes.getOrDefault(key, "");
        Optional<Boolean> matches = key.equals("node.ip")
                ? matchesAddress(parts.group("value"), actual)
                : Optional.of(actual.equalsIgnoreCase(parts.group("value")));
        return matches.map(equal -> equal == parts.group("operator").equals("=="));
    }

    /** The expected value is an IP address or a subnet. */
    private static Optional<Boolean> matchesAddress(String expected, String actual) {
        Optional<InetAddress> address = AdvertiseAddress.parseLiteral(actual);
        return AdvertiseAddress.parseLiteral(expected)
                .map(ip -> address.isPresent() && address.get().equals(ip))
                .or(() -> Subnet.parse(expected)
                        .map(subnet -> address.filter(subnet::contains).isPresent()));
    }
}
