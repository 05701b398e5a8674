/**
 * Embeds the swarm-heal module in the agent: starts, reconfigures and stops the healer, and implements its
 * access to the operating system.
 */
@NullMarked
package dev.holdfast.agent.cluster.heal;

import org.jspecify.annotations.NullMarked;
