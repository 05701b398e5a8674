/**
 * Records what has happened in the cluster (failovers, lost hosts, repairs) in an event log that is replicated
 * to all hosts. {@code HistoryRecorder} is the entry point.
 */
@NullMarked
package dev.holdfast.agent.monitoring.history;

import org.jspecify.annotations.NullMarked;
