/**
 * What this agent has done, and what it has been asked to do. Start at {@code ActionHistory}.
 */
@NullMarked
package dev.holdfast.swarm.core.world.actions;

import org.jspecify.annotations.NullMarked;
