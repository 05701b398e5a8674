/**
 * The repairs that follow a forced recovery, and those that make it safe for a node to return after any absence. Start
 * at {@link dev.holdfast.swarm.core.recovery.Recovery}, which derives the phase of a recovery from the journal.
 * {@code Timing} has the timeouts of the steps, and {@code RecoveryProgress} describes a recovery to the operator.
 * The <em>recovering manager</em> is the one that forced the new cluster.
 *
 * <table>
 *   <caption>The steps after a forced recovery, in order</caption>
 *   <tr><th>Step <th>Performed by <th>Complete when
 *   <tr><td>Pin services <td>the recovering manager <td>each stateful service is pinned to the host with its data
 *   <tr><td>Hold nodes <td>the recovering manager
 *       <td>its own node and the lost nodes are drained, and other nodes with stateful services are paused
 *   <tr><td>Write a snapshot <td>the recovering manager <td>Raft has written one, or three attempts have failed
 *   <tr><td>Restart Docker <td>the recovering manager
 *       <td>a new daemon is running, or the restart is left to the operator
 *   <tr><td>Restore containers <td>each host that has restarted Docker
 *       <td>its standalone containers are back in their previous state, or three minutes have passed
 *   <tr><td>Activate nodes <td>the leader <td>no ready node is drained or paused by Holdfast
 *   <tr><td>Start services <td>the host that stopped them <td>they have tasks again, or three attempts have failed
 *   <tr><td>Rejoin the gossip <td>every other node <td>it gossips with the recovering manager, or has restarted Docker
 *   <tr><td>Unpin services <td>the recovering manager, and later any manager
 *       <td>no service that is running on the host with its data has a temporary pin
 * </table>
 *
 * <p>A single mechanism pauses, drains and activates nodes, both during a recovery and at any other time.
 * {@code NodeHolds} computes the holds that each node should be under, and {@code HoldRule} applies the difference.
 * The only exception is the data watchdog, a separate process that pauses absent nodes if the agent dies while it
 * forces a new cluster. After a node has returned, {@code RequeueTasksRule} makes Swarm schedule the tasks that it has
 * left pending.
 */
@NullMarked
package dev.holdfast.swarm.core.recovery;

import org.jspecify.annotations.NullMarked;
