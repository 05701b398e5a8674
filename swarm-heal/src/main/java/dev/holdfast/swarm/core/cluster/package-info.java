/**
 * An immutable model of what Docker reports about a Swarm: nodes, managers, services, tasks and containers. The
 * self-healing rules work on these values, so they do not depend on a Docker client library.
 *
 * <p>Start with {@code SwarmSnapshot}, which is the result of one poll of Docker, and {@code SwarmClassifier}, which
 * derives it from Docker's responses. {@code Workload} holds the services and their tasks.
 */
@NullMarked
package dev.holdfast.swarm.core.cluster;

import org.jspecify.annotations.NullMarked;
