/**
 * Connects the VRRP engine to this host. The {@code track} package runs the health checks that determine each
 * instance's priority, {@code notify} reports state changes to other programs, and {@code vrrp} adapts the engine to
 * the rest of the agent. Start at {@code track.Trackers}.
 */
@NullMarked
package dev.holdfast.agent.failover;

import org.jspecify.annotations.NullMarked;
