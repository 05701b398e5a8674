/**
 * All that follows a force, and the return of a node after any absence. The <em>healer</em> is the host that forced.
 * {@code Recovery} reads the journal for the rules, and {@code Timing} has their durations.
 *
 * <table>
 * <caption>After a force, in order</caption>
 * <tr><th>Step <th>Host <th>Done when
 * <tr><td>Pin <td>the healer <td>each service with data is tied to its host
 * <tr><td>Hold the nodes <td>the healer <td>its node and the lost nodes are drained, and other nodes with data are paused
 * <tr><td>Snapshot <td>the healer <td>Raft has written one, or three attempts have failed
 * <tr><td>Restart Docker <td>the healer <td>a new daemon runs, or the restart is left to the operator
 * <tr><td>Restore containers <td>a host that has restarted <td>they are as before, or three minutes have passed
 * <tr><td>Activate the nodes <td>the leader <td>no ready node is drained or paused by Holdfast
 * <tr><td>Start services <td>the host that stopped them <td>they have tasks again, or after three attempts
 * <tr><td>Rejoin the gossip <td>each other node <td>it has seen the healer there, or has restarted Docker
 * <tr><td>Unpin <td>the healer, later any manager <td>no service that runs with its data has a pin
 * </table>
 *
 * <p>Nodes are paused, drained and activated in one way only, with or without a force. {@code NodeHolds} computes the
 * holds that each node should be under, and {@code HoldRule} applies the difference. After a node's return, {@code
 * RequeueTasksRule} makes Swarm place the tasks that it has left pending.
 */
@NullMarked
package dev.holdfast.swarm.core.recovery;

import org.jspecify.annotations.NullMarked;
