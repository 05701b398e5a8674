/**
 * Implements {@link dev.holdfast.swarm.api.SwarmGateway} and the other interfaces to Docker with docker-java's
 * transport and model. No other package imports docker-java.
 */
@NullMarked
package dev.holdfast.swarm.docker;

import org.jspecify.annotations.NullMarked;
