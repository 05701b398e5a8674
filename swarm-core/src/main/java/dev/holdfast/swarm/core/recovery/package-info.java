/**
 * All that follows a force, and the return of a node after any absence. The <em>healer</em> is the host that forced.
 * {@code Recovery} reads the journal for the rules, and {@code Timing} has their durations.
 *
 * <table>
 * <caption>After a force, in order</caption>
 * <tr><th>Step <th>Host <th>Done when
 * <tr><td>Pin <td>the healer <td>each service with data is tied to its host
 * <tr><td>Drain <td>the healer <td>its node and the lost nodes have been drained once
 * <tr><td>Pause <td>the healer <td>the other nodes with data have been paused once
 * <tr><td>Snapshot <td>the healer <td>Raft has written one, or three attempts have failed
 * <tr><td>Restart Docker <td>the healer <td>a new daemon runs, or the restart is left to the operator
 * <tr><td>Restore containers <td>a host that has restarted <td>they are as before, or three minutes have passed
 * <tr><td>Return <td>see below <td>no ready node is drained or paused by Holdfast
 * <tr><td>Start services <td>the host that stopped them <td>they have tasks again, or after three attempts
 * <tr><td>Rejoin the gossip <td>each other node <td>it has seen the healer there, or has restarted Docker
 * <tr><td>Unpin <td>the healer, later any manager <td>no service that runs with its data has a pin
 * </table>
 *
 * <table>
 * <caption>A node's return, in order. Another manager stands in for a leader without an agent</caption>
 * <tr><th>Step <th>Host <th>Done when
 * <tr><td>Pause <td>the leader <td>no absent node with local data takes new tasks
 * <tr><td>Restart Docker <td>the node, once its old tasks have ended <td>it is in the gossip
 * <tr><td>Activate <td>the leader <td>no ready node is drained or paused by Holdfast
 * <tr><td>Requeue tasks <td>the leader <td>none waits for a node that is back
 * </table>
 */
@NullMarked
package dev.holdfast.swarm.core.recovery;

import org.jspecify.annotations.NullMarked;
