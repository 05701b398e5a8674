/**
 * Implements {@link dev.holdfast.swarm.api.SwarmGateway} and the other interfaces to Docker with docker-java's
 * transport and model. No other package imports docker-java. Start at
 * {@link dev.holdfast.swarm.docker.DockerSwarmGateway}, and see {@link dev.holdfast.swarm.docker.DockerConnection} for
 * how requests are sent.
 */
@NullMarked
package dev.holdfast.swarm.docker;

import org.jspecify.annotations.NullMarked;
