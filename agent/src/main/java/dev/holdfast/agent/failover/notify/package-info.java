/**
 * Notifies other programs of VRRP state changes, through scripts (hooks) and a named pipe. Both are compatible with
 * keepalived. Start at {@code NotifyHooks} for the scripts, and at {@code EventPublisher} for the pipe.
 */
@NullMarked
package dev.holdfast.agent.failover.notify;

import org.jspecify.annotations.NullMarked;
