package dev.holdfast.swarm.core.cluster;

/**
 * A named volume on a host's own disk that a running task uses. Its creation time tells it from an earlier volume of
 * the same name.
 *
 * @param key the {@link SwarmService#dataKey} of the volume's name
 * @param createdAt when the volume was created, in seconds since the epoch
 * @param createdForTask whether Docker created it together with the task's container, so that it was empty
 */
public record LocalVolume(String serviceId, String key, long createdAt, boolean createdForTask) {}
