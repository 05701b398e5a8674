package dev.holdfast.swarm.core.cluster;

import org.jspecify.annotations.Nullable;

/**
 * The running Docker daemon.
 *
 * @param runId changes with each start of the daemon; empty if the daemon does not reveal it
 * @param startError why the daemon would not start again with its present settings file; null if it would
 */
public record Daemon(String runId, @Nullable String startError) {}
