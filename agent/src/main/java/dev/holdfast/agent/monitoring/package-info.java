/**
 * Reports on the cluster without changing it. Start at {@code views.ClusterMonitor}, which drives this pipeline:
 *
 * <ol>
 *   <li>{@code status.host} turns the state of each agent into a report with findings, and {@code status.cluster}
 *       combines those reports. Both leave out what {@code status.triage} finds to be expected.
 *   <li>{@code problems} follows the findings over time.
 *   <li>{@code history}, {@code alerts} and {@code metrics} record and publish the result.
 * </ol>
 *
 * <p>The other two subpackages are diagnostic tools: {@code firewall} tests the traffic between hosts, and
 * {@code whatif} predicts the effects of a failure.
 */
@NullMarked
package dev.holdfast.agent.monitoring;

import org.jspecify.annotations.NullMarked;
