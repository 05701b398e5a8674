/**
 * The interfaces through which self-healing reaches Docker, this host and the other agents. Tests and the simulation
 * replace them with fakes. Start at {@link dev.holdfast.swarm.api.SwarmGateway}.
 */
@NullMarked
package dev.holdfast.swarm.api;

import org.jspecify.annotations.NullMarked;
