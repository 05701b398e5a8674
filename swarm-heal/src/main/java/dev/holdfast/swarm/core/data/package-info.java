/**
 * Protects services with local volumes from being restarted on a host that lacks their data, and assesses which
 * services have stopped while the Swarm has no leader. Start with {@code DataSafety} for the protection, and with
 * {@code Outage} for the assessment.
 */
@NullMarked
package dev.holdfast.swarm.core.data;

import org.jspecify.annotations.NullMarked;
