/**
 * Derives <em>findings</em>, which are current problems with their remedies, from the agent's view of Docker and the
 * Swarm. The status, the web page, {@code holdfast doctor}, the alerts and the metrics present them.
 *
 * <p>Start at {@link dev.holdfast.agent.findings.Finding}. {@code FindingCode} defines how each kind of finding
 * behaves, {@code Catalog} has its message and its runbook, {@code Findings} detects those of a reconciliation round,
 * and {@code RootCauses} groups related ones.
 */
@NullMarked
package dev.holdfast.agent.findings;

import org.jspecify.annotations.NullMarked;
