/** Contains {@code Scheduler}, which runs the agent's periodic background tasks, and retries those that fail. */
@NullMarked
package dev.holdfast.agent.runtime.schedule;

import org.jspecify.annotations.NullMarked;
