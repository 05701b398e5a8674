package dev.holdfast.swarm.repair;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.journal.Journal;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Removes the VXLAN links that the engine left behind.
 *
 * <p>To remove an overlay network, the engine moves its VXLAN link to the host's namespace and deletes it there. If the engine ends between the two
 * steps, the link stays until the next reboot. Every task on that network then fails with "error creating vxlan interface: file exists".
 */
public final class StaleVxlanCleaner {
    /** Normally a link stays in the host's namespace only for milliseconds. */
    static final Duration STALE_AFTER = Duration.ofSeconds(10);

    /** The engine's names: the VXLAN id, then the start of the network's id. */
    private static final Pattern VXLAN_LINK_NAME = Pattern.compile("vx-[0-9a-f]{6}-[0-9a-z]{5}");

    /** The links in the host's namespace. */
    public interface Links {
        /** {@return the names of the links that are down, by index} */
        Map<Integer, String> down();

        /** Deletes the link. */
        ApiReply<String> remove(int index);
    }

    private final Links links;
    private final Journal journal;
    private final HealClock clock;
    private final Supplier<HealMode> policy;
    private final Map<Integer, Long> seenSince = new HashMap<>();
    private final Map<Integer, HealMode> handledInMode = new HashMap<>();

    public StaleVxlanCleaner(Links links, Journal journal, HealClock clock, Supplier<HealMode> policy) {
        this.links = links;
        this.journal = journal;
        this.clock = clock;
        this.policy = policy;
    }

    /** Checks all links. Each stale link gets one try, and another if the policy changes. */
    public void run() {
        Map<Integer, String> found = new HashMap<>(links.down());
        found.values().removeIf(name -> !VXLAN_LINK_NAME.matcher(name).matches());
        seenSince.keySet().retainAll(found.keySet());
        handledInMode.keySet().retainAll(found.keySet());
        found.forEach((index, name) -> {
            long since = seenSince.computeIfAbsent(index, _ -> clock.nanos());
            HealMode mode = policy.get();
            if (clock.nanos() - since >= STALE_AFTER.toNanos() && handledInMode.put(index, mode) != mode) {
                Plan.Act act =
                        new Plan.Act(Action.REMOVE_LINK, name, Reason.STALE_VXLAN, name, mode == HealMode.OBSERVE);
                journal.performOrLog("links", act, () -> links.remove(index));
            }
        });
    }
}
