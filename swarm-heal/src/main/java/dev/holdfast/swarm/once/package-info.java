/**
 * Tasks that must never run twice: they are frozen on a host that is cut off, before the Swarm starts them elsewhere.
 */
@NullMarked
package dev.holdfast.swarm.once;

import org.jspecify.annotations.NullMarked;
