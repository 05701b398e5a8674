/**
 * Notifies operators of the cluster's problems through a webhook or a command. {@code Alerts} is the entry point, and
 * {@code AlertPolicy} decides when a notification is sent, and by which host.
 */
@NullMarked
package dev.holdfast.agent.monitoring.alerts;

import org.jspecify.annotations.NullMarked;
