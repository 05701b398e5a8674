/**
 * Brings a manager back into the Swarm after it has dropped out, for example because of a forced recovery on another
 * host or a damaged Raft log. The manager leaves the Swarm and joins it again under a new node id, and its old node
 * entry is then removed.
 *
 * <p>Start at {@link dev.holdfast.swarm.core.rejoin.RejoinRule}, which decides when to leave. {@code RejoinProcedure}
 * performs the remaining steps on the same host, and {@code RemoveOldNodeRule} cleans up on another manager.
 */
@NullMarked
package dev.holdfast.swarm.core.rejoin;

import org.jspecify.annotations.NullMarked;
