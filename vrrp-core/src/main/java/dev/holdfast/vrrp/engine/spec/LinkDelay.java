package dev.holdfast.vrrp.engine.spec;

import java.time.Duration;

/**
 * How long a change of an interface's state must last before the instances react to it.
 *
 * @param down the delay after the carrier is lost
 * @param up the delay after the interface comes up
 */
public record LinkDelay(Duration down, Duration up) {
    /** Applies every change immediately. */
    public static final LinkDelay NONE = new LinkDelay(Duration.ZERO, Duration.ZERO);

    /**
     * Shortens the down delay for an instance on this interface. Otherwise a BACKUP without a carrier would become
     * MASTER before it enters FAULT.
     */
    public LinkDelay limitedFor(InstanceSpec instance) {
        Duration limit = instance.advertisementInterval().multipliedBy(instance.downTimerAdvertisements() - 1L);
        return down.compareTo(limit) > 0 ? new LinkDelay(limit, up) : this;
    }
}
