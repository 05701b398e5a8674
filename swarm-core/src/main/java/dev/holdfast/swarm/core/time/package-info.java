/**
 * Timestamps and timestamped values. This module never reads a clock: the time is always passed in, which keeps
 * healing decisions deterministic and testable.
 */
@NullMarked
package dev.holdfast.swarm.core.time;

import org.jspecify.annotations.NullMarked;
