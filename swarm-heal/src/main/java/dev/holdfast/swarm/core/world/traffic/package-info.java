/**
 * The measured state of the paths that client traffic takes. Start at {@code Measurements}.
 */
@NullMarked
package dev.holdfast.swarm.core.world.traffic;

import org.jspecify.annotations.NullMarked;
