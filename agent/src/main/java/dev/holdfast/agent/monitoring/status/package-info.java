/**
 * The status of an agent and of its cluster. It passes through three types:
 *
 * <ol>
 *   <li>{@code AgentSnapshot} collects the live objects of all parts of this agent, and never leaves the process.
 *   <li>{@code HostReport} is the part of that snapshot that is published as JSON. The other {@code *Report} records
 *       are its sections.
 *   <li>{@code ClusterReport} combines the reports of all hosts. {@code HostRow} and {@code SwarmOverview} are
 *       computed from it for display.
 * </ol>
 *
 * <p>The {@code *Findings} classes derive problems, and the {@code *Text} classes format reports for a terminal.
 */
@NullMarked
package dev.holdfast.agent.monitoring.status;

import org.jspecify.annotations.NullMarked;
