package dev.holdfast.vrrp.engine.spec;

import java.time.Duration;

/**
 * How long a change of an interface's carrier must last before it counts.
 *
 * @param down for a lost carrier
 * @param up for an interface that comes up
 */
public record LinkDelay(Duration down, Duration up) {
    /** Every change counts at once. */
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
