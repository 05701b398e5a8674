/**
 * What the reports of all hosts show together. {@code HostJoin} turns each report and its Swarm node into a
 * {@code Host}, {@code Presence} holds the hosts of one poll, and {@code ClusterReport} is the result.
 */
@NullMarked
package dev.holdfast.agent.monitoring.status.cluster;

import org.jspecify.annotations.NullMarked;
