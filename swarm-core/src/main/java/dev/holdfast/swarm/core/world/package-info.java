/**
 * The healer's model of the Swarm, the local host and the other agents. Start at
 * {@link dev.holdfast.swarm.core.world.World}, the immutable snapshot from which all healing decisions are made.
 * Most other types are its components, each with an {@code update} method that applies an
 * {@link dev.holdfast.swarm.core.world.Observation}.
 */
@NullMarked
package dev.holdfast.swarm.core.world;

import org.jspecify.annotations.NullMarked;
