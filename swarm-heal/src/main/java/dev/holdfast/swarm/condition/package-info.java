/** The conditions for a force, one class each. {@link Conditions} defines their order. */
@NullMarked
package dev.holdfast.swarm.condition;

import org.jspecify.annotations.NullMarked;
