package dev.holdfast.config;

import dev.holdfast.swarm.core.peer.SettingKey;
import java.net.URI;
import java.util.Optional;
import java.util.Set;

/**
 * The parts of a host's configuration file that determine how it is combined with the cluster-wide settings,
 * which operators change with {@code holdfast set}.
 *
 * @param overridden the settings that the file sets itself; their cluster-wide values are ignored on this host
 * @param alertFormat the webhook format, if the file sets one; it also applies to the cluster-wide URL
 * @param initialAlertUrl the webhook URL to use until a cluster-wide URL is set
 */
public record LocalSettings(
        Set<SettingKey> overridden, Optional<AlertsConfig.Format> alertFormat, Optional<URI> initialAlertUrl) {
    /** Leaves out the URL, because it is a secret. */
    @Override
    public String toString() {
        return "LocalSettings" + overridden;
    }
}
