/**
 * The agent's model of the Swarm, the local host and the other agents. Start at
 * {@link dev.holdfast.swarm.core.world.World}, the immutable snapshot from which all self-healing decisions are made.
 * The subpackages hold its components, each with an {@code update} method that applies an
 * {@link dev.holdfast.swarm.core.world.Observation}. A {@code Rule} reads the snapshot, and asks for more data with a
 * {@code Query}.
 */
@NullMarked
package dev.holdfast.swarm.core.world;

import org.jspecify.annotations.NullMarked;
