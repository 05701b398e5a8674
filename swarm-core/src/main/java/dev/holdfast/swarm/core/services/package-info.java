/**
 * Evaluates the health of the Swarm's services (tasks, published ports and overlay networks), and tracks the
 * recovery from the side effects of {@code docker swarm init --force-new-cluster}. The entry points are
 * {@link dev.holdfast.swarm.core.services.ServiceHealth} and {@link dev.holdfast.swarm.core.services.Recovery}.
 */
@NullMarked
package dev.holdfast.swarm.core.services;

import org.jspecify.annotations.NullMarked;
