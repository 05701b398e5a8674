/**
 * Applies the state that a cluster's hosts share to this host: members, settings, service addresses and
 * maintenance mode.
 */
@NullMarked
package dev.holdfast.agent.cluster;

import org.jspecify.annotations.NullMarked;
