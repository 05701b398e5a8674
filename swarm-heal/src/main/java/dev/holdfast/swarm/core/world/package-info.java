/**
 * The agent's model of the Swarm, the local host and the other agents. Start at
 * {@link dev.holdfast.swarm.core.world.World}, the immutable snapshot from which all self-healing decisions are made.
 * Most other types are its components, each with an {@code update} method that applies an
 * {@link dev.holdfast.swarm.core.world.Observation}. The package also defines {@code Rule}, which reads the snapshot,
 * and {@code Query}, with which a rule asks for more data.
 */
@NullMarked
package dev.holdfast.swarm.core.world;

import org.jspecify.annotations.NullMarked;
