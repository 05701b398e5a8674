package dev.holdfast.keepalived;

import dev.holdfast.vrrp.engine.spec.VirtualRule;
import java.util.Optional;

/** What a keepalived.conf has defined so far: scripts, files and processes to track, and rule priorities. */
interface TrackerAndRuleLookup {
    /**
     * Why keepalived does not track one; empty if it does.
     *
     * @param keyword the block that names it, such as {@code track_script}
     */
    Optional<String> whyUntracked(String keyword, String name);

    /** The default weight, used when a reference gives none. */
    String weight(String keyword, String name);

    /**
     * Parses a line of {@code virtual_rules}. As in keepalived, rules without a priority get descending ones, per
     * family and across the file, so the last rule is evaluated first.
     *
     * @throws IllegalArgumentException saying what is wrong
     */
    VirtualRule rule(String text);

    /** The number that the host gives a named routing table; otherwise the name itself. */
    String table(String name);
}
