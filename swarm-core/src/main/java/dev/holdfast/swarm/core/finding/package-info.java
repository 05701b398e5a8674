/**
 * Derives findings, which are current problems with their remedies, from the healer's view of Docker and the
 * Swarm. The status, the web page, {@code holdfast doctor}, the alerts and the metrics present them. The entry
 * point is {@code Findings}.
 */
@NullMarked
package dev.holdfast.swarm.core.finding;

import org.jspecify.annotations.NullMarked;
