package dev.holdfast.swarm.core.cluster;

import java.util.Optional;

/**
 * Facts about the running Docker daemon, which show whether a restart is safe and whether one has happened.
 *
 * @param runId an opaque ID that changes with each start of the daemon, if one is available
 * @param restartObstacle what would prevent the daemon or the agent from starting again, such as a fault in
 *     {@code daemon.json}
 */
public record DaemonInfo(Optional<String> runId, Optional<String> restartObstacle) {}
