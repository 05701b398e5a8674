package dev.holdfast.agent.config;

import dev.holdfast.swarm.core.peer.SettingKey;
import java.net.URI;
import java.util.Optional;
import java.util.Set;

/**
 * What a host's file says about the settings that the cluster shares.
 *
 * @param overridden the settings that the file has a value for, which wins on this host
 * @param alertFormat the format, if the file names one; it also applies to the cluster's URL
 * @param initialAlertUrl the cluster's URL until one is set
 */
public record LocalSettings(
        Set<SettingKey> overridden, Optional<AlertsConfig.Format> alertFormat, Optional<URI> initialAlertUrl) {
    /** Leaves out the URL, because it is a secret. */
    @Override
    public String toString() {
        return "LocalSettings" + overridden;
    }
}
