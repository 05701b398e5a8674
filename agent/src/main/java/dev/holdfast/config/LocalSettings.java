package dev.holdfast.config;

import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.net.URI;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The parts of a host's configuration file that determine how it is combined with the cluster-wide settings,
 * which operators change with {@code holdfast set}.
 *
 * @param overridden the settings that the file sets itself; their cluster-wide values are ignored on this host
 * @param initialPolicy the policy to use until a cluster-wide policy is set
 * @param alertFormat the webhook format, if the file sets one; it also applies to the cluster-wide URL
 * @param initialAlertUrl the webhook URL to use until a cluster-wide URL is set
 */
public record LocalSettings(
        Set<SettingKey> overridden,
        Optional<RecoveryPolicy> initialPolicy,
        Optional<AlertsConfig.Format> alertFormat,
        Optional<URI> initialAlertUrl) {
    /** Returns the values that this host publishes for the cluster-wide settings that have no value yet. */
    public Map<SettingKey, String> initialValues() {
        Map<SettingKey, String> values = new EnumMap<>(SettingKey.class);
        initialPolicy.ifPresent(policy -> values.put(SettingKey.POLICY, policy.label()));
        initialAlertUrl.ifPresent(url -> values.put(SettingKey.ALERTS, url.toString()));
        return values;
    }

    /** Omits the URL, because it is a secret. */
    @Override
    public String toString() {
        return "LocalSettings" + overridden;
    }
}
