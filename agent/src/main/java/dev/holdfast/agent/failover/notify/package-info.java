/**
 * Notifies other programs of VRRP state changes, through scripts (hooks) and a named pipe. Both are compatible
 * with keepalived.
 */
@NullMarked
package dev.holdfast.agent.failover.notify;

import org.jspecify.annotations.NullMarked;
