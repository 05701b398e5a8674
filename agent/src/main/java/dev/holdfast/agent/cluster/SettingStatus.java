package dev.holdfast.agent.cluster;

import dev.holdfast.swarm.core.peer.SettingKey;

/**
 * The effective value of a cluster-wide setting ({@code holdfast set}) on one host. The cluster status
 * compares these values to detect hosts that deviate.
 *
 * @param value the effective value; the public status has only a fingerprint of the secret alert URL
 * @param inFile whether the value comes from the host's own configuration file
 * @param overridesCluster whether that file overrides a different value that was set for the cluster
 */
public record SettingStatus(SettingKey key, String value, boolean inFile, boolean overridesCluster) {}
