package dev.holdfast.swarm.cluster;

import java.time.Instant;

/**
 * A container that belongs to no service.
 *
 * @param startedAt its last start, by the engine's clock
 */
public record StandaloneContainer(String id, String name, boolean running, Instant startedAt) {}
