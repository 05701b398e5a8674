/**
 * The reasons for self-healing decisions. Each reason has one stable label, so that a decision can be traced across the
 * status, the log, the journal and the metrics. {@code Reason} lists them all.
 */
@NullMarked
package dev.holdfast.swarm.core.reason;

import org.jspecify.annotations.NullMarked;
