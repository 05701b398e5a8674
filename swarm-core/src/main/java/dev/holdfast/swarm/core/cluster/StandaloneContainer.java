package dev.holdfast.swarm.core.cluster;

import java.time.Instant;

/**
 * A container that belongs to no service.
 *
 * @param startsWithDaemon whether its restart policy may start it with the daemon even after it was stopped by hand
 * @param startedAt its last start, by the daemon's clock
 */
public record StandaloneContainer(
        String id, String name, boolean running, boolean startsWithDaemon, Instant startedAt) {}
