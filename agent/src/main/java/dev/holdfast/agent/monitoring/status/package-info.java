/**
 * The status of an agent and of its cluster. Start at {@code ClusterReport}, which combines the {@code HostReport}s of
 * all hosts.
 *
 * <p>{@code AgentSnapshot} is the in-process snapshot, the {@code *Report} records define the JSON, the {@code *Findings}
 * classes derive problems, and the {@code *Text} classes format reports for a terminal.
 */
@NullMarked
package dev.holdfast.agent.monitoring.status;

import org.jspecify.annotations.NullMarked;
