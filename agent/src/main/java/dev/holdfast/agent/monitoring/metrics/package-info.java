/**
 * The agent's Prometheus metrics. {@code AgentMetrics} owns the Micrometer registry, and each {@code *Meters}
 * class defines the meters of one area.
 */
@NullMarked
package dev.holdfast.agent.monitoring.metrics;

import org.jspecify.annotations.NullMarked;
