/**
 * Derives <em>findings</em>, which are current problems with their remedies, from the agent's view of Docker and the
 * Swarm. The status, the web page, {@code holdfast doctor}, the alerts and the metrics present them.
 *
 * <p>Start at {@link dev.holdfast.swarm.core.finding.Finding}. {@code Findings} collects the findings of a
 * reconciliation round, {@code FindingCode} lists their kinds, and {@code RootCauses} groups related ones.
 */
@NullMarked
package dev.holdfast.swarm.core.finding;

import org.jspecify.annotations.NullMarked;
