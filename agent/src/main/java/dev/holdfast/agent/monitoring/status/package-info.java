/**
 * The status of a running agent. {@code AgentStatus} is the in-process snapshot, the {@code *Report} records
 * define the JSON, the {@code *Findings} classes derive problems, and the {@code *Text} classes format reports
 * for a terminal.
 */
@NullMarked
package dev.holdfast.agent.monitoring.status;

import org.jspecify.annotations.NullMarked;
