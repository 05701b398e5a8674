package dev.holdfast.agent.status;

import dev.holdfast.swarm.core.peer.SettingKey;

/**
 * A shared setting as one host uses it.
 *
 * @param value in the public status, only a fingerprint of the alert URL
 * @param inFile whether the host's own file decides it
 * @param overridesCluster whether {@code holdfast set} has chosen another value
 */
public record SettingStatus(SettingKey key, String value, boolean inFile, boolean overridesCluster) {}
