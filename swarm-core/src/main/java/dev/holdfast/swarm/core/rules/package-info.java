/** What the agent may want to do: one class for each thing. {@link dev.holdfast.swarm.core.rules.Rules} lists them. */
@NullMarked
package dev.holdfast.swarm.core.rules;

import org.jspecify.annotations.NullMarked;
