/** Time as a value. Nothing in this module reads a clock. */
@NullMarked
package dev.holdfast.swarm.core.time;

import org.jspecify.annotations.NullMarked;
