package dev.holdfast.swarm.core.peer;

import java.time.Instant;

/**
 * A forced recovery that was not run by Holdfast, but for example by an operator or a leftover script. Agents share it
 * in their reports and show it in the status.
 *
 * @param host the host on which the new cluster was forced
 * @param epochSecond the time at which an agent noticed the forced recovery, in seconds since the Unix epoch
 */
public record ForeignForce(String host, long epochSecond) {
    public ForeignForce {
        if (host.length() > 255 || epochSecond < 0 || epochSecond > Instant.MAX.getEpochSecond()) {
            throw new IllegalArgumentException("the host name or time of a forced recovery is out of range");
        }
    }

    public Instant noticedAt() {
        return Instant.ofEpochSecond(epochSecond);
    }

    public String describe() {
        return "a new cluster was forced on " + host + " without Holdfast (detected at " + noticedAt() + ")";
    }
}
