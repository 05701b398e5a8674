/**
 * The status of an agent and of its cluster. It passes through three types:
 *
 * <ol>
 *   <li>{@code AgentSnapshot} collects the live objects of all parts of this agent, and never leaves the process.
 *   <li>{@code HostReport} is the part of that snapshot that is published as JSON. The other {@code *Report} records
 *       are its sections.
 *   <li>{@code ClusterReport} combines the reports of all hosts. {@code HostJoin} turns each of them, with its
 *       Swarm node, into a {@code Host}, and {@code Presence} holds the hosts of one poll.
 * </ol>
 *
 * <p>The {@code *Findings} classes create findings, {@code Triage} decides which of them are expected, and the
 * {@code *Text} classes format reports for a terminal.
 */
@NullMarked
package dev.holdfast.agent.monitoring.status;

import org.jspecify.annotations.NullMarked;
