/**
 * Trackers: health checks of scripts, ports, interfaces and the Swarm. As in keepalived, their
 * results change a VRRP instance's priority or put it into FAULT. Start at {@code Trackers}.
 */
@NullMarked
package dev.holdfast.agent.failover.track;

import org.jspecify.annotations.NullMarked;
