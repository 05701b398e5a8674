/**
 * Adapters between the VRRP engine and the rest of the agent: its API, listeners for its state and priority changes,
 * the VRRP instances for service VIPs, and ARP probes. Start at {@code VrrpEngineApi}.
 */
@NullMarked
package dev.holdfast.agent.failover.vrrp;

import org.jspecify.annotations.NullMarked;
