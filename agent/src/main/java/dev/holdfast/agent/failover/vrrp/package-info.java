/**
 * Adapters between the VRRP engine and the rest of the agent: its API, listeners for its state and priority
 * changes, and ARP probes.
 */
@NullMarked
package dev.holdfast.agent.failover.vrrp;

import org.jspecify.annotations.NullMarked;
