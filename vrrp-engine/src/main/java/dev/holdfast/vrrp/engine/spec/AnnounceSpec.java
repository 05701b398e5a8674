package dev.holdfast.vrrp.engine.spec;

import java.time.Duration;

/**
 * How an instance announces its addresses while it is MASTER: by gratuitous ARP and by unsolicited neighbor
 * advertisements. A burst announces each address {@code repeat} times.
 *
 * @param repeat how often a burst announces it after the role was taken, 1..1000; keepalived's {@code
 *     garp_master_repeat}
 * @param delay from that burst to a second one, for neighbors that missed the first (a switch port that was still
 *     learning, a host that booted); 0: no second one; {@code garp_master_delay}
 * @param spacing between two of a burst, so that a short outage doesn't lose them all; 0: all at once, as in keepalived
 * @param lowerPriorityRepeat the same as {@code repeat} after the advertisement of another MASTER that loses against this one,
 *     0..1000; 0: not at all; {@code garp_lower_prio_repeat}
 * @param lowerPriorityDelay from that burst to a second one; {@code garp_lower_prio_delay}
 * @param refresh how long after the last announcement they are announced again; 0: not at all; {@code
 *     garp_master_refresh}
 * @param refreshRepeat how often that announces it, 1..1000; {@code garp_master_refresh_repeat}
 * @param arpInterval the least time between two gratuitous ARPs on one interface; {@code vrrp_garp_interval}
 * @param naInterval the least time between two neighbor advertisements on one interface; {@code vrrp_gna_interval}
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

    /** The longest of {@link #delay}, {@link #lowerPriorityDelay} and {@link #refresh}. */
    public static final Duration MAX_DELAY = Duration.ofDays(1);

    /** The longest of {@link #spacing}, {@link #arpInterval} and {@link #naInterval}. */
    public static final Duration MAX_INTERVAL = Duration.ofSeconds(10);

    /**
     * The defaults of keepalived, with two differences. A burst is spread over half a second. And a refresh is sent
     * every second: after a network split, the winning MASTER may never hear the other one, whose MAC would then stay
     * in the neighbors' caches.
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

    /** @throws IllegalArgumentException if a value is outside of its range; the message says which are accepted */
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
