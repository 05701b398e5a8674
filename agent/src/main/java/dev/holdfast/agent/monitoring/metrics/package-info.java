/**
 * The agent's Prometheus metrics. Start at {@code AgentMetrics}, which owns the Micrometer registry. Each
 * {@code *Meters} class defines the meters of one area.
 */
@NullMarked
package dev.holdfast.agent.monitoring.metrics;

import org.jspecify.annotations.NullMarked;
