/**
 * Predicts for {@code holdfast whatif} how this agent would react to the loss of hosts or networks, by running the real
 * self-healing decisions on a simulated state. The package consists of {@code Forecaster}.
 */
@NullMarked
package dev.holdfast.swarm.core.whatif;

import org.jspecify.annotations.NullMarked;
