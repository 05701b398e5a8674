/**
 * What is known about the other agents and the Swarm's nodes, and since when.
 */
@NullMarked
package dev.holdfast.swarm.core.world.nodes;

import org.jspecify.annotations.NullMarked;
