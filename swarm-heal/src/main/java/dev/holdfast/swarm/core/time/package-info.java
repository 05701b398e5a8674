/**
 * Timestamps and timestamped values. This module never reads a clock: the time is always passed in, which keeps
 * self-healing decisions deterministic and testable. Start with {@code Timestamp}.
 */
@NullMarked
package dev.holdfast.swarm.core.time;

import org.jspecify.annotations.NullMarked;
