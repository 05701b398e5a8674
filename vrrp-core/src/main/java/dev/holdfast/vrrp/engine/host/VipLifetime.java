package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.election.TimerMath;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;

/**
 * Tracks when an instance's VIPs must be renewed. The VIPs have a limited lifetime, so that the kernel removes them if
 * the agent is killed or hangs.
 */
final class VipLifetime {
    /**
     * All instances renew at multiples of this time, so that the host always has pauses of more than a second between
     * address events. NTPsec postpones its interface scan by up to two seconds at every event
     * ({@code process_routing_msgs} in ntp_io.c), so without such pauses it would never listen on a VIP.
     */
    private static final long SLOT_NANOS = 4_000_000_000L / 3;

    private long renewAtNanos = Long.MAX_VALUE;
    private long renewedAtNanos;

    void renewed(long now, InstanceSpec spec) {
        renewedAtNanos = now;
        if (spec.vipLifetime().isZero()) {
            renewAtNanos = Long.MAX_VALUE;
        } else if (spec.vipLifetime().toNanos() <= SLOT_NANOS) {
            renewAtNanos = now + renewAfterNanos(spec);
        } else {
            long latest = now + Math.max(renewAfterNanos(spec), SLOT_NANOS);
            renewAtNanos = latest - Math.floorMod(latest, SLOT_NANOS);
        }
    }

    void released() {
        renewAtNanos = Long.MAX_VALUE;
    }

    /** Returns when the next renewal is due, or {@link Long#MAX_VALUE} if there is none. */
    long renewAtNanos() {
        return renewAtNanos;
    }

    long ageNanos(long now) {
        return now - renewedAtNanos;
    }

    boolean hasExpired(long now, InstanceSpec spec) {
        return !spec.vipLifetime().isZero()
                && ageNanos(now) >= spec.vipLifetime().toNanos();
    }

    /**
     * Returns the time between renewals, which is normally a third of the lifetime. With short advertisement intervals
     * it grows to as much as two thirds, as long as that leaves a margin of three Master_Down_Intervals. A MASTER that
     * stalls for even one of them has been replaced anyway.
     */
    private static long renewAfterNanos(InstanceSpec spec) {
        long lifetimeNanos = spec.vipLifetime().toNanos();
        long masterDownNanos = TimerMath.masterDownNanos(
                spec.version(),
                spec.priority(),
                spec.advertisementInterval().toNanos(),
                spec.downTimerAdvertisements());
        return Math.clamp(lifetimeNanos - 3 * masterDownNanos, lifetimeNanos / 3, lifetimeNanos * 2 / 3);
    }
}
