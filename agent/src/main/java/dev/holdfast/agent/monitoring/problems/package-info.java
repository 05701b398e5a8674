/**
 * Follows the cluster's findings over time, and decides when a problem starts and ends. The log, the history and the
 * notifications show the result. {@code ProblemTracker} is the entry point.
 */
@NullMarked
package dev.holdfast.agent.monitoring.problems;

import org.jspecify.annotations.NullMarked;
