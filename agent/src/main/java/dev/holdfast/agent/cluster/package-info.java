/**
 * Applies the state that all hosts of a cluster share to this host: the members, the settings, the service VIPs and
 * maintenance mode. Start at {@code ClusterVrrpBridge}, which combines that state with the configuration file to set up
 * the VRRP engine.
 *
 * <p>Of the subpackages, {@code peers} exchanges the shared state with the other agents, {@code heal} runs
 * self-healing, and {@code survey} inspects the host before it joins a cluster.
 */
@NullMarked
package dev.holdfast.agent.cluster;

import org.jspecify.annotations.NullMarked;
