/**
 * Evaluates the health of the Swarm's services (tasks, published ports and overlay networks). The entry point is
 * {@link dev.holdfast.swarm.core.services.ServiceHealth}.
 */
@NullMarked
package dev.holdfast.swarm.core.services;

import org.jspecify.annotations.NullMarked;
