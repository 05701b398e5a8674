package dev.holdfast.swarm.core.cluster;

import java.time.Instant;

/**
 * A container that belongs to no service.
 *
 * @param meantToRun whether its restart policy is {@code always} or {@code unless-stopped}; any other may be a job
 * @param startedAt its last start, by the engine's clock
 */
public record StandaloneContainer(String id, String name, boolean running, boolean meantToRun, Instant startedAt) {}
