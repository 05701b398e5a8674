package dev.holdfast.config.loader;

import dev.holdfast.config.AlertsConfig;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.LocalSettings;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The self-healing and alert settings that are in effect on this host. Operators can change a few settings
 * ({@link SettingKey}) for the whole cluster with {@code holdfast set}. A value in the host's own file takes precedence
 * over the cluster-wide value, which takes precedence over the default.
 *
 * @param local records which of these settings the host's file overrides
 */
public record EffectiveSettings(SwarmConfig swarm, AlertsConfig alerts, LocalSettings local) {
    /** The value of {@link SettingKey#ALERTS} that disables the webhook. */
    public static final String OFF = "off";

    /** The maximum length of a value. The channel between the agents truncates longer strings. */
    public static final int MAX_LENGTH = 1000;

    /** Combines a host's file with the cluster-wide settings, which are replicated in the member list. */
    public static EffectiveSettings of(HoldfastConfig file, MemberList cluster) {
        EffectiveSettings settings = new EffectiveSettings(file.swarm(), file.alerts(), file.local());
        for (ClusterSetting setting : cluster.settings()) {
            if (!file.local().overridden().contains(setting.key())) {
                // An unknown policy comes from a newer version and may forbid recovery, so fall back to observe.
                EffectiveSettings fallback = setting.key() == SettingKey.POLICY
                        ? settings.with(SettingKey.POLICY, RecoveryPolicy.OBSERVE.label())
                        : settings;
                settings = settings.withIfValid(setting).orElse(fallback);
            }
        }
        return settings;
    }

    /**
     * Like {@link #of}, for a list that may lack settings. The result never forces a new cluster automatically. If the
     * policy is unknown, any may have been set, so the strictest one applies.
     */
    public static EffectiveSettings ofUnreliable(HoldfastConfig file, MemberList cluster) {
        EffectiveSettings settings = of(file, cluster);
        if (cluster.setting(SettingKey.POLICY).isEmpty()
                && !file.local().overridden().contains(SettingKey.POLICY)) {
            return settings.with(SettingKey.POLICY, RecoveryPolicy.OBSERVE.label());
        }
        return settings.swarm().heal().policy() == RecoveryPolicy.GUARDED
                ? settings.with(SettingKey.POLICY, RecoveryPolicy.MANUAL.label())
                : settings;
    }

    /** Returns a copy with the cluster-wide setting applied; empty if its value is invalid on this host. */
    public Optional<EffectiveSettings> withIfValid(ClusterSetting setting) {
        try {
            return Optional.of(with(setting.key(), setting.value()));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /**
     * Returns a copy with one value replaced.
     *
     * @throws IllegalArgumentException if the value is invalid; the message describes the valid values and does not
     *     quote the invalid one
     */
    public EffectiveSettings with(SettingKey key, String value) {
        return switch (key) {
            case UNKNOWN -> throw new IllegalArgumentException("the running agent does not support this setting");
            case POLICY -> new EffectiveSettings(swarm.withPolicy(parsePolicy(value)), alerts, local);
            case WITNESSES -> new EffectiveSettings(swarm.withWitnesses(parseWitnesses(value)), alerts, local);
            case ALERTS -> {
                Optional<AlertsConfig.Webhook> webhook = parseSharedAlertUrl(value)
                        .map(url -> AlertsReader.createWebhook(url, local, /* shared= */ true));
                yield new EffectiveSettings(swarm, new AlertsConfig(webhook, alerts.program()), local);
            }
        };
    }

    /** Returns a setting's value in canonical form. The value of {@link SettingKey#ALERTS} is a secret. */
    public String value(SettingKey key) {
        return switch (key) {
            case UNKNOWN -> "";
            case POLICY -> swarm.heal().policy().label();
            case WITNESSES ->
                swarm.heal().effectiveWitnesses().stream()
                        .map(Witness::toString)
                        .sorted()
                        .distinct()
                        .collect(Collectors.joining(","));
            case ALERTS ->
                alerts.webhook().map(webhook -> webhook.url().toString()).orElse(OFF);
        };
    }

    /**
     * Parses the name of a policy.
     *
     * @throws IllegalArgumentException with a message that lists the accepted names
     */
    public static RecoveryPolicy parsePolicy(String value) {
        try {
            return ValueType.oneOf(RecoveryPolicy.class).parser().apply(value);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("the policy must be guarded, manual or observe", e);
        }
    }

    /** Parses the witnesses: the addresses that must be reachable before this host may force a new cluster. */
    private List<Witness> parseWitnesses(String value) {
        try {
            return new ValueType<>(SwarmReader.ACCEPTED_WITNESSES, text -> SwarmReader.parseWitness(text, swarm.vips()))
                    .list()
                    .parser()
                    .apply(value);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "the witnesses must be " + SwarmReader.ACCEPTED_WITNESSES + "; separate them with commas", e);
        }
    }

    /**
     * Parses an alert URL, and returns empty for {@link #OFF}.
     *
     * @throws IllegalArgumentException if the value is neither
     */
    public static Optional<URI> parseAlertUrl(String value) {
        try {
            return AlertsReader.parseUrl(value);
        } catch (IllegalArgumentException e) {
            // The cause is left out, because it quotes the URL.
            throw new IllegalArgumentException(
                    "the alert URL must be https:// or http:// with a valid host and port, or off; it may end with "
                            + AlertsReader.FORMAT_SUFFIXES);
        }
    }

    /**
     * Like {@link #parseAlertUrl}, but also rejects the URLs that are only allowed in a host's own file. It performs no
     * DNS lookup.
     */
    public static Optional<URI> parseSharedAlertUrl(String value) {
        Optional<URI> url = parseAlertUrl(value);
        if (url.filter(AlertsConfig.Webhook::isRestricted).isPresent()) {
            throw new IllegalArgumentException(AlertsConfig.Webhook.RESTRICTION);
        }
        return url;
    }
}
