/**
 * What one agent reports about itself. {@code AgentSnapshot} collects the live objects of the agent, and never leaves
 * the process. {@code HostReport} is the part of it that is published, and the other {@code *Report} records are its
 * sections.
 */
@NullMarked
package dev.holdfast.agent.monitoring.status.host;

import org.jspecify.annotations.NullMarked;
