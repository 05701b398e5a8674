/**
 * Detects the findings about Docker and the Swarm in the result of a reconciliation round. Start at {@code Findings}.
 */
@NullMarked
package dev.holdfast.agent.findings.swarm;

import org.jspecify.annotations.NullMarked;
