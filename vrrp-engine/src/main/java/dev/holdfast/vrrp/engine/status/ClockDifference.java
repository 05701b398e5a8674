package dev.holdfast.vrrp.engine.status;

import dev.holdfast.vrrp.net.IpAddress;

/**
 * A clock difference for which the signed adverts of another host are refused.
 *
 * @param host the sender
 * @param secondsAhead how far its clock is ahead; negative: behind
 */
public record ClockDifference(IpAddress host, int secondsAhead) {
    /** {@code the clock of 10.0.0.61 is 3600 s ahead of this host's}; a time in the past may also be a replay. */
    @Override
    public String toString() {
        return "the clock of " + host + " is " + Math.abs((long) secondsAhead) + " s "
                + (secondsAhead > 0 ? "ahead of this host's" : "behind this host's, or somebody replays old adverts");
    }
}
