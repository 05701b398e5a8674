package dev.holdfast.swarm.core.cluster;

import org.jspecify.annotations.Nullable;

/**
 * Swarm settings that a force needs. They are saved, because the engine reports them only with a leader.
 *
 * @param id the cluster id
 * @param autolock whether managers are locked with a key: force-new-cluster fails on such a swarm and removes the node from it
 * @param dataPathPort UDP port of the overlay traffic, 0 if the engine does not say; an init that does not repeat it
 *     resets it to the default
 * @param trustRoot the certificate of the swarm's CA, PEM; null if the engine does not say
 * @param forceRotate the counter that {@code docker swarm ca --rotate} raises; an init that does not repeat it rotates the CA again
 */
public record ClusterFacts(
        String id,
        boolean autolock,
        int dataPathPort,
        @Nullable String trustRoot,
        long forceRotate) {}
