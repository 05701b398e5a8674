/** The conditions for a force. {@link Conditions} lists them in their order, and has the simplest ones itself. */
@NullMarked
package dev.holdfast.swarm.condition;

import org.jspecify.annotations.NullMarked;
