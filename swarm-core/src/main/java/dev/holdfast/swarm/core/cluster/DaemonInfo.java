package dev.holdfast.swarm.core.cluster;

import java.util.Optional;

/**
 * Facts about the running Docker daemon, which show whether a restart is safe and whether one has happened.
 *
 * @param runId an opaque id that changes with each start of the daemon, if one is available
 * @param startError the problem in {@code daemon.json}, if any, that would prevent the daemon from starting
 *     again
 */
public record DaemonInfo(Optional<String> runId, Optional<String> startError) {}
