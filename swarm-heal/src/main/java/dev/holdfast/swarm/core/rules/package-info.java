/**
 * The repairs that the agent can perform on a Swarm. Each {@link dev.holdfast.swarm.core.world.Rule} is a pure
 * function from the agent's current knowledge to a proposed action, and
 * {@link dev.holdfast.swarm.core.rules.Rules} lists the rules in order of priority.
 */
@NullMarked
package dev.holdfast.swarm.core.rules;

import org.jspecify.annotations.NullMarked;
