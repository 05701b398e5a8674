/** Connects the VRRP engine to this host: health checks go in, notify hooks and log lines come out. */
@NullMarked
package dev.holdfast.agent.failover;

import org.jspecify.annotations.NullMarked;
