/** All that one agent knows, as an immutable {@link dev.holdfast.swarm.core.world.World}. */
@NullMarked
package dev.holdfast.swarm.core.world;

import org.jspecify.annotations.NullMarked;
