package dev.holdfast.vrrp.election;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.VrrpVersion;

/**
 * The parameters of a virtual router (RFC 9568 section 6.1).
 *
 * @param version the protocol version, which must be 3 for IPv6
 * @param source the source address of the advertisements, which breaks ties between equal priorities
 * @param priority 1..255, where 255 marks the address owner
 * @param advertisementIntervalNanos version 2: whole seconds, 1..255; version 3: 10 ms..40.95 s in steps of 10 ms
 * @param preempt whether to take over from a MASTER with a lower priority; see {@link #preempts(int)}
 * @param preemptDelayNanos how long to wait before preempting, 0..1000 s
 * @param initialState BACKUP or MASTER. As in keepalived, MASTER only marks the preferred host, which always preempts
 *     without a delay. Every router except the address owner starts as BACKUP, so that a returning host hears the
 *     current MASTER before it takes over
 * @param lowerPriorityNoAdvertisement keepalived's {@code lower_prio_no_advert}: whether a MASTER omits its immediate
 *     response to a lower-priority MASTER, although RFC 9568 section 6.4.3 requires it. It still announces the VIPs
 * @param higherPrioritySendAdvertisement keepalived's {@code higher_prio_send_advert}: whether a MASTER sends a final
 *     advertisement before it yields. That makes the other MASTER announce the VIPs again, which corrects the
 *     neighbors' caches. The RFC does not provide for it
 * @param downTimerAdvertisements keepalived's {@code down_timer_adverts}: the number of missed advertisements after
 *     which a BACKUP takes over, 1..100. The RFC specifies 3, but lossy links need more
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
    /** The value of {@link #downTimerAdvertisements} that RFC 9568 specifies. */
    public static final int DEFAULT_DOWN_TIMER_ADVERTISEMENTS = 3;

    /** The largest {@link #downTimerAdvertisements}. */
    public static final int MAX_DOWN_TIMER_ADVERTISEMENTS = 100;

    /** The longest {@link #preemptDelayNanos}: 1000 s. */
    public static final long MAX_PREEMPT_DELAY_NANOS = 1_000_000_000_000L;

    /** The priority of the router that owns the addresses (RFC 9568 section 5.2.4). */
    public static final int OWNER_PRIORITY = 255;

    /** @throws IllegalArgumentException if a value is out of range */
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
     * Returns whether the router takes over from a MASTER with a lower priority. The preferred host and the address
     * owner always do (RFC 9568 section 6.1, Preempt_Mode).
     *
     * @param effectivePriority 1..255, after trackers
     */
    public boolean preempts(int effectivePriority) {
        return preempt || initialState == VrrpState.MASTER || effectivePriority == OWNER_PRIORITY;
    }

    /** Returns the effective preemption delay, which is zero for the preferred host and the address owner. */
    long preemptDelayNanos(int effectivePriority) {
        return initialState == VrrpState.MASTER || effectivePriority == OWNER_PRIORITY ? 0 : preemptDelayNanos;
    }

    static void requirePriority(int priority) {
        if (priority < 1 || priority > OWNER_PRIORITY) {
            throw new IllegalArgumentException("priority must be 1..255, not " + priority);
        }
    }
}
