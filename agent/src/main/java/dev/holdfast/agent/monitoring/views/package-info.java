/**
 * Collects the status reports of all hosts, and serves them to the command line, the web status page, the
 * metrics and the alerts. {@code ClusterMonitor} is the entry point.
 */
@NullMarked
package dev.holdfast.agent.monitoring.views;

import org.jspecify.annotations.NullMarked;
