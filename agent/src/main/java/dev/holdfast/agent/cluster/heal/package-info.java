/**
 * Embeds the swarm-heal module in the agent, and implements that module's access to the operating system. Start at
 * {@code SwarmSupervisor}, which starts, reconfigures and stops self-healing.
 */
@NullMarked
package dev.holdfast.agent.cluster.heal;

import org.jspecify.annotations.NullMarked;
