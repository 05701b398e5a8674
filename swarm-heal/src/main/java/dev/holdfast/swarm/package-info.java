/**
 * Self-healing, which recovers a Docker Swarm that has lost its quorum. This module does the I/O; the decisions are
 * made by the pure code in {@code core}. Start at {@link dev.holdfast.swarm.SwarmHealer}.
 */
@NullMarked
package dev.holdfast.swarm;

import org.jspecify.annotations.NullMarked;
