package dev.holdfast.keepalived;

import dev.holdfast.keepalived.HoconWriter.Item;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** The lines of {@code virtual_routes} or {@code virtual_rules}: each one becomes a string, or is left out with a warning. */
final class RoutingSection {
    /** Options that only tune or label a route. The route works without them. */
    private static final Set<String> DROPPED = Set.of(
            "protocol",
            "hoplimit",
            "rtt",
            "rttvar",
            "reordering",
            "window",
            "cwnd",
            "ssthresh",
            "realms",
            "rto_min",
            "initcwnd",
            "initrwnd",
            "features",
            "quickack",
            "congctl",
            "pref",
            "fastopen_no_cookie",
            "track_group");

    private final Diagnostics diagnostics;
    private final ValueParser values;
    private final TrackerAndRuleLookup definitions;
    private final String kind;
    private final Function<String, ?> parse;
    private final List<Item> items = new ArrayList<>();

    /**
     * @param kind {@code route} or {@code rule}
     * @param parse parses a line, or throws IllegalArgumentException with the reason; the result's {@code toString} is the output
     */
    RoutingSection(
            Diagnostics diagnostics,
            ValueParser values,
            TrackerAndRuleLookup definitions,
            String kind,
            Function<String, ?> parse) {
        this.diagnostics = diagnostics;
        this.values = values;
        this.definitions = definitions;
        this.kind = kind;
        this.parse = parse;
    }

    void read(Statement block, String label) {
        for (Statement line : values.entries(block, label)) {
            line(line, label).ifPresent(items::add);
        }
    }

    private Optional<Item> line(Statement line, String label) {
        List<String> words = new ArrayList<>();
        words.add(line.keyword());
        line.words().forEach(words::add);
        List<String> kept = new ArrayList<>();

        for (int i = 0; i < words.size(); i++) {
            String word = words.get(i);
            boolean hasValue = i + 1 < words.size();
            if (word.matches("inet6?") && i > 0 && words.get(i - 1).matches("via|gw|or")) {
                // The address already gives the family.
                continue;
            }
            if (word.equals("no_track")) {
                diagnostics.notCarried(
                        line.at(),
                        label,
                        "no_track is not supported: a " + kind + " that disappears is always restored");
            } else if (word.equals("append")) {
                diagnostics.notCarried(
                        line.at(), label, "append is not supported: the " + kind + " is inserted before existing ones");
            } else if (isDropped(word) && hasValue) {
                i += words.get(i + 1).equals("lock") && i + 2 < words.size() ? 2 : 1;
                diagnostics.notCarried(
                        line.at(),
                        label,
                        "the option " + word + " is not supported; the " + kind + " is created without it");
            } else if (word.equals("lock") && !kept.isEmpty()) {
                diagnostics.notCarried(line.at(), label, "lock is not supported");
            } else if (word.matches("table|lookup") && hasValue) {
                i++;
                kept.addAll(List.of(word, definitions.table(words.get(i))));
            } else if (word.equals("default6")) {
                kept.add("::/0");
            } else {
                kept.add(kind.equals("rule") ? network(word) : word);
            }
        }
        try {
            String text = String.valueOf(parse.apply(withNextHops(String.join(" ", kept))));
            return Optional.of(new Item(HoconWriter.quote(text), new Source(line.at(), label)));
        } catch (IllegalArgumentException e) {
            diagnostics.notCarried(line.at(), label, "this " + kind + " is ignored: " + e.getMessage());
            return Optional.empty();
        }
    }

    /** The kernel ignores the host bits in a rule such as {@code from 10.0.0.70/24}. Other words stay as they are. */
    private static String network(String word) {
        try {
            return VipAddress.parse(word).network().toString();
        } catch (IllegalArgumentException e) {
            return word;
        }
    }

    /** Rewrites the old form {@code via A or B}. keepalived ignores a third gateway. */
    private static String withNextHops(String route) {
        return route.replaceFirst(
                "(?:via|gw) (\\S+)(.*?) or (\\S+)(?: or \\S+)*+(.*)", "$2$4 nexthop via $1 nexthop via $3");
    }

    /** Whether an option can be dropped. For a rule, that is only one that does not select packets. */
    private boolean isDropped(String word) {
        return kind.equals("route")
                ? DROPPED.contains(word)
                : Set.of("protocol", "realms", "track_group").contains(word);
    }

    /** The items of the list in HOCON. */
    List<Item> items() {
        return items;
    }
}
