/**
 * The leader check: what this manager learns between the loss of the Swarm's leader and its return. Start at
 * {@code LeaderWait}.
 */
@NullMarked
package dev.holdfast.swarm.core.world.leader;

import org.jspecify.annotations.NullMarked;
