/** The Prometheus metrics, made from one snapshot of the agent. */
@NullMarked
package dev.holdfast.agent.metrics;

import org.jspecify.annotations.NullMarked;
