/**
 * Evaluates the health of the Swarm's services for the status, the metrics and the alerts. Start at
 * {@link dev.holdfast.swarm.core.services.ServiceHealth}, which combines three checks: {@code TaskCheck} for the tasks,
 * {@code PortCheck} for the published ports, and {@code NetworkCheck} for the overlay networks.
 */
@NullMarked
package dev.holdfast.swarm.core.services;

import org.jspecify.annotations.NullMarked;
