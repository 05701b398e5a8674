package dev.holdfast.swarm.core.peer;

import java.time.Instant;

/**
 * A force that no agent made.
 *
 * @param epochSecond when it was noticed
 */
public record ForeignForce(String host, long epochSecond) {
    public ForeignForce {
        if (host.length() > 255 || epochSecond < 0 || epochSecond > Instant.MAX.getEpochSecond()) {
            throw new IllegalArgumentException("the host or the time of a force is out of range");
        }
    }

    public Instant at() {
        return Instant.ofEpochSecond(epochSecond);
    }

    public String text() {
        return "somebody else forced a new cluster on " + host + ", noticed at " + at();
    }
}
