package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.Optional;

/**
 * Facts about the running Docker daemon, which show whether a restart is safe and whether one has happened.
 *
 * @param runId an opaque ID that changes with each start of the daemon, if one is available
 * @param startErrors the known reasons why the daemon would not start again, such as a fault in {@code daemon.json}
 * @param restartObstacle why the agent could not restart the daemon, or would not start again afterward
 */
public record DaemonInfo(Optional<String> runId, List<String> startErrors, Optional<String> restartObstacle) {}
