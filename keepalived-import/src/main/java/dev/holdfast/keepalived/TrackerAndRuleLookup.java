package dev.holdfast.keepalived;

import dev.holdfast.vrrp.engine.spec.VirtualRule;
import java.util.Optional;

/** What a keepalived.conf has defined so far: scripts, files and processes for those who track them, and priorities of rules. */
interface TrackerAndRuleLookup {
    /**
     * Why keepalived does not track one; empty if it does.
     *
     * @param keyword the block that names it, such as {@code track_script}
     */
    Optional<String> untracked(String keyword, String name);

    /** The default weight, used when a reference gives none. */
    String weight(String keyword, String name);

    /**
     * The rule that a line of {@code virtual_rules} stands for. For each family keepalived counts down over the whole file for
     * those that name no priority, so that the last one is asked first.
     *
     * @throws IllegalArgumentException saying what is wrong
     */
    VirtualRule rule(String text);

    /** The number that the host gives a named routing table; otherwise the name itself. */
    String table(String name);
}
