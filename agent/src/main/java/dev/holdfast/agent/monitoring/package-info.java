/** Reports on the cluster without changing it: status, history, alerts, metrics and forecasts. */
@NullMarked
package dev.holdfast.agent.monitoring;

import org.jspecify.annotations.NullMarked;
