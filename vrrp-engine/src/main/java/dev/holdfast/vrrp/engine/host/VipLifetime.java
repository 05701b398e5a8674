package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.fsm.RouterSettings;
import dev.holdfast.vrrp.fsm.TimerMath;

/**
 * When the addresses of an instance must be renewed. They have a lifetime, so that the kernel removes them from a host
 * whose agent was killed, stopped or hangs.
 */
final class VipLifetime {
    private long renewAtNanos = Long.MAX_VALUE;
    private long renewedAtNanos;

    void renewed(long now, InstanceSpec spec) {
        renewedAtNanos = now;
        renewAtNanos = spec.vipLifetime().isZero() ? Long.MAX_VALUE : now + renewAfterNanos(spec);
    }

    void released() {
        renewAtNanos = Long.MAX_VALUE;
    }

    /** {@link Long#MAX_VALUE}: never. */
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
     * Renews after a third of the lifetime. With fast advertisements it waits longer, up to two thirds, as long as three Master_Down_Intervals remain. A
     * MASTER that is late by one has lost its role anyway.
     */
    private static long renewAfterNanos(InstanceSpec spec) {
        long lifetimeNanos = spec.vipLifetime().toNanos();
        long masterDownNanos = TimerMath.masterDownNanos(
                        spec.version(),
                        spec.priority(),
                        spec.advertisementInterval().toNanos())
                + (spec.downTimerAdvertisements() - RouterSettings.DEFAULT_DOWN_TIMER_ADVERTISEMENTS)
                        * spec.advertisementInterval().toNanos();
        return Math.clamp(lifetimeNanos - 3 * masterDownNanos, lifetimeNanos / 3, lifetimeNanos * 2 / 3);
    }
}
