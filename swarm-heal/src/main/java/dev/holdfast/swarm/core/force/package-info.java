/**
 * Decides when, and on which host, a Swarm that has lost its quorum may be recovered with {@code docker swarm init
 * --force-new-cluster}. This is a <em>forced recovery</em>, which identifiers shorten to {@code force}.
 *
 * <p>Start with {@link dev.holdfast.swarm.core.force.ForceConditions}, which evaluates the preconditions in order. Each
 * precondition is one class. {@link dev.holdfast.swarm.core.force.HealerSelection} selects the host.
 */
@NullMarked
package dev.holdfast.swarm.core.force;

import org.jspecify.annotations.NullMarked;
