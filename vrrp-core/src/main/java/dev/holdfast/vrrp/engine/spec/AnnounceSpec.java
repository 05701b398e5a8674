package dev.holdfast.vrrp.engine.spec;

import java.time.Duration;

/**
 * The settings for a MASTER's gratuitous ARP and unsolicited neighbor advertisements, which are sent in bursts. The
 * names in parentheses are keepalived's equivalents.
 *
 * @param repeat the number of announcements in a burst after a failover, 1..1000 ({@code garp_master_repeat})
 * @param delay the time until a second burst, or 0 for none. It reaches neighbors that missed the first, for example
 *     because a switch port was not forwarding yet ({@code garp_master_delay})
 * @param spacing the time between the announcements of a burst, so that a short outage cannot lose all of them. With 0,
 *     they are sent back to back, as in keepalived
 * @param lowerPriorityRepeat the number of announcements after an advertisement from a lower-priority MASTER, 0..1000
 *     ({@code garp_lower_prio_repeat})
 * @param lowerPriorityDelay the time from that burst to a second one ({@code garp_lower_prio_delay})
 * @param refresh the time from the last announcement to a refresh, or 0 for none ({@code garp_master_refresh})
 * @param refreshRepeat the number of announcements in a refresh, 1..1000 ({@code garp_master_refresh_repeat})
 * @param arpInterval the minimum time between gratuitous ARPs on an interface ({@code vrrp_garp_interval})
 * @param naInterval the minimum time between neighbor advertisements on an interface ({@code vrrp_gna_interval})
 */
public record AnnounceSpec(
        int repeat,
        Duration delay,
        Duration spacing,
        int lowerPriorityRepeat,
        Duration lowerPriorityDelay,
        Duration refresh,
        int refreshRepeat,
        Duration arpInterval,
        Duration naInterval) {
    /** The largest number of repetitions. */
    public static final int MAX_REPEAT = 1000;

    /** The maximum for {@link #delay}, {@link #lowerPriorityDelay} and {@link #refresh}. */
    public static final Duration MAX_DELAY = Duration.ofDays(1);

    /** The maximum for {@link #spacing}, {@link #arpInterval} and {@link #naInterval}. */
    public static final Duration MAX_INTERVAL = Duration.ofSeconds(10);

    /**
     * keepalived's defaults, except that a burst is spread over half a second, and that a refresh is sent every second.
     * The refresh matters after a network partition: the remaining MASTER may never hear the other one, whose MAC
     * address would otherwise stay in the neighbors' caches.
     */
    public static final AnnounceSpec DEFAULT = new AnnounceSpec(
            5,
            Duration.ofSeconds(5),
            Duration.ofMillis(100),
            5,
            Duration.ofSeconds(5),
            Duration.ofSeconds(1),
            1,
            Duration.ZERO,
            Duration.ZERO);

    /** @throws IllegalArgumentException if a value is outside of its range */
    public AnnounceSpec {
        requireRepeat("repeat", repeat, 1);
        requireRepeat("lower-priority repeat", lowerPriorityRepeat, 0);
        requireRepeat("refresh repeat", refreshRepeat, 1);
        requireTime("delay", delay, MAX_DELAY);
        requireTime("lower-priority delay", lowerPriorityDelay, MAX_DELAY);
        requireTime("refresh", refresh, MAX_DELAY);
        requireTime("spacing", spacing, MAX_INTERVAL);
        requireTime("ARP interval", arpInterval, MAX_INTERVAL);
        requireTime("NA interval", naInterval, MAX_INTERVAL);
    }

    private static void requireRepeat(String what, int value, int least) {
        if (value < least || value > MAX_REPEAT) {
            throw new IllegalArgumentException(
                    "the announcements' " + what + " must be " + least + ".." + MAX_REPEAT + ", not " + value);
        }
    }

    private static void requireTime(String what, Duration value, Duration most) {
        if (value.isNegative() || value.compareTo(most) > 0) {
            throw new IllegalArgumentException(
                    "the announcements' " + what + " must be 0.." + most.toSeconds() + " s, not " + value);
        }
    }
}
