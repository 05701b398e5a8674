package dev.holdfast.vrrp.fsm;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.VrrpVersion;

/**
 * The parameters of a virtual router (RFC 9568 section 6.1).
 *
 * @param version the protocol's version; IPv6 implies 3
 * @param source the address that its advertisements come from, which breaks a tie between equal priorities
 * @param priority 1..255; 255 is the owner of the addresses
 * @param advertisementIntervalNanos version 2: whole seconds, 1..255; version 3: 10 ms..40.95 s in steps of 10 ms
 * @param preempt whether a higher priority takes the role from a running MASTER; see {@link #preempts(int)}
 * @param preemptDelayNanos how long to leave the role with a running MASTER before that, 0..1000 s
 * @param initialState BACKUP or MASTER. As in keepalived, MASTER only marks the preferred holder: {@code preempt =
 *     false} and the delay don't apply to it. Every router except an owner first listens for Master_Down_Interval, so
 *     that a returning host hears the current MASTER before it takes over
 * @param lowerPriorityNoAdvertisement keepalived's {@code lower_prio_no_advert}: a MASTER does not answer an advertisement that loses
 *     against it; the rival hears the next periodic one. It still announces its addresses. False is what RFC 9568
 *     section 6.4.3 asks for
 * @param higherPrioritySendAdvertisement keepalived's {@code higher_prio_send_advert}: as MASTER answer an advertisement that wins
 *     with a last one before becoming BACKUP. It makes the other MASTER announce its addresses again, so that the
 *     neighbors don't keep what this router announced last. False is the RFC, and keepalived's default
 * @param downTimerAdvertisements keepalived's {@code down_timer_adverts}, 1..100: after how many missed advertisements, and the skew,
 *     a BACKUP takes over. The RFC uses 3; lossy links need more
 */
public record RouterSettings(
        VrrpVersion version,
        IpAddress source,
        int priority,
        long advertisementIntervalNanos,
        boolean preempt,
        long preemptDelayNanos,
        VrrpState initialState,
        boolean lowerPriorityNoAdvertisement,
        boolean higherPrioritySendAdvertisement,
        int downTimerAdvertisements) {
    /** {@link #downTimerAdvertisements} of RFC 9568. */
    public static final int DEFAULT_DOWN_TIMER_ADVERTISEMENTS = 3;

    /** The largest {@link #downTimerAdvertisements}. */
    public static final int MAX_DOWN_TIMER_ADVERTISEMENTS = 100;

    /** The longest {@link #preemptDelayNanos}: 1000 s. */
    public static final long MAX_PREEMPT_DELAY_NANOS = 1_000_000_000_000L;

    /** The priority of the router that owns the addresses (RFC 9568 section 5.2.4). */
    public static final int OWNER_PRIORITY = 255;

    /** @throws IllegalArgumentException if a value is outside the ranges above; the message says which are accepted */
    public RouterSettings {
        requirePriority(priority);
        if (version == VrrpVersion.V2 && source.family() == IpFamily.IPV6) {
            throw new IllegalArgumentException("IPv6 needs version 3");
        }
        version.requireInterval(advertisementIntervalNanos);
        if (preemptDelayNanos < 0 || preemptDelayNanos > MAX_PREEMPT_DELAY_NANOS) {
            throw new IllegalArgumentException("preempt delay must be 0..1000 s, not " + preemptDelayNanos + " ns");
        }
        if (downTimerAdvertisements < 1 || downTimerAdvertisements > MAX_DOWN_TIMER_ADVERTISEMENTS) {
            throw new IllegalArgumentException("down timer advertisements must be 1.." + MAX_DOWN_TIMER_ADVERTISEMENTS
                    + ", not " + downTimerAdvertisements);
        }
        if (initialState != VrrpState.BACKUP && initialState != VrrpState.MASTER) {
            throw new IllegalArgumentException("initial state must be BACKUP or MASTER, not " + initialState);
        }
    }

    /**
     * Whether the role is taken from a running MASTER of lower priority: with {@link #preempt}, as the preferred holder
     * (initial state MASTER), and always as the owner (RFC 9568 section 6.1, Preempt_Mode).
     *
     * @param effectivePriority 1..255, after trackers
     */
    public boolean preempts(int effectivePriority) {
        return preempt || initialState == VrrpState.MASTER || effectivePriority == OWNER_PRIORITY;
    }

    /** The delay that applies: none for the preferred holder and for the owner. */
    long preemptDelayNanos(int effectivePriority) {
        return initialState == VrrpState.MASTER || effectivePriority == OWNER_PRIORITY ? 0 : preemptDelayNanos;
    }

    static void requirePriority(int priority) {
        if (priority < 1 || priority > OWNER_PRIORITY) {
            throw new IllegalArgumentException("priority must be 1..255, not " + priority);
        }
    }
}
