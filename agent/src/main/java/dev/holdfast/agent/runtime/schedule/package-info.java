/** A small scheduler for the agent's periodic background tasks, which retries and reports tasks that fail. */
@NullMarked
package dev.holdfast.agent.runtime.schedule;

import org.jspecify.annotations.NullMarked;
