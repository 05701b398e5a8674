/** Finds out what the rules ask. Sensors never decide, and change nothing. */
@NullMarked
package dev.holdfast.swarm.sense;

import org.jspecify.annotations.NullMarked;
