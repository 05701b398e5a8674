/**
 * The agent's Logback setup. Log lines are sanitized, rate-limited, and written by a separate thread, so that a slow
 * reader never blocks the caller. Start reading at {@code LogSetup}.
 */
@NullMarked
package dev.holdfast.agent.runtime.log;

import org.jspecify.annotations.NullMarked;
