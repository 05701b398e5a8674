/** Checks over the network whether managers and witnesses are alive. */
@NullMarked
package dev.holdfast.swarm.probe;

import org.jspecify.annotations.NullMarked;
