/**
 * The questions that rules can ask the sensors, and their answers. Start at {@code Query}.
 */
@NullMarked
package dev.holdfast.swarm.core.world.queries;

import org.jspecify.annotations.NullMarked;
