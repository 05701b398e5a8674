/**
 * Decides when, and on which host, a Swarm that has lost its quorum may be re-formed with
 * {@code docker swarm init --force-new-cluster}. The code calls that command a <em>force</em>.
 *
 * <p>Each precondition is one class, and {@link dev.holdfast.swarm.core.force.ForceConditions} evaluates them in
 * order. {@link dev.holdfast.swarm.core.force.HealerSelection} selects the host.
 */
@NullMarked
package dev.holdfast.swarm.core.force;

import org.jspecify.annotations.NullMarked;
