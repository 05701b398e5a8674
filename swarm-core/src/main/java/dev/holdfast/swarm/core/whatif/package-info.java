/**
 * Predicts for {@code holdfast whatif} how this agent would react to the loss of hosts or networks, by running
 * the real healing decisions on a simulated state.
 */
@NullMarked
package dev.holdfast.swarm.core.whatif;

import org.jspecify.annotations.NullMarked;
