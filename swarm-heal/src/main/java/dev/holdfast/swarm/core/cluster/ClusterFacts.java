package dev.holdfast.swarm.core.cluster;

import java.util.Optional;

/**
 * The Swarm-wide settings that a forced recovery depends on. Holdfast persists them, because Docker reports them only
 * while the Swarm has a leader.
 *
 * @param id the cluster ID
 * @param autolock whether managers are locked with a key; a forced recovery fails on such a Swarm and leaves the node
 *     inactive
 * @param dataPathPort the UDP port of overlay traffic, or 0 for Docker's default; a forced recovery that omits the port
 *     resets it
 * @param trustRoot the PEM certificate of the Swarm's CA, if Docker reports it
 * @param forceRotate the counter that {@code docker swarm ca --rotate} increments; a forced recovery that omits it
 *     rotates the CA again
 */
public record ClusterFacts(
        String id, boolean autolock, int dataPathPort, Optional<String> trustRoot, long forceRotate) {

    public static final int DEFAULT_OVERLAY_PORT = 4789;

    /** Returns the UDP port that the overlay networks use. */
    public int overlayPort() {
        return dataPathPort == 0 ? DEFAULT_OVERLAY_PORT : dataPathPort;
    }
}
