package dev.holdfast.agent.config;

import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The settings of healing and alerts that a host uses: those of its own file, otherwise the cluster's, otherwise the defaults. Pure. */
public record EffectiveSettings(SwarmConfig swarm, AlertsConfig alerts, LocalSettings local) {
    /** The value of {@link SettingKey#ALERTS} without a URL. */
    public static final String OFF = "off";

    /** The channel between the agents cuts longer texts off. */
    public static final int MAX_LENGTH = 1000;

    /** Combines a host's file with the cluster's settings. */
    public static EffectiveSettings of(HoldfastConfig file, MemberList cluster) {
        EffectiveSettings all = new EffectiveSettings(file.swarm(), file.alerts(), file.local());
        for (ClusterSetting setting : cluster.settings()) {
            if (!file.local().overridden().contains(setting.key())) {
                all = all.withIfValid(setting).orElse(all);
            }
        }
        return all;
    }

    /** {@return these settings with another host's value; empty if that is invalid here} */
    public Optional<EffectiveSettings> withIfValid(ClusterSetting setting) {
        try {
            return Optional.of(with(setting.key(), setting.value()));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /**
     * {@return these settings with one value replaced}
     *
     * @throws IllegalArgumentException if the value is invalid; the message says what is accepted, and does not quote it
     */
    public EffectiveSettings with(SettingKey key, String value) {
        return switch (key) {
            case POLICY -> new EffectiveSettings(swarm.withMode(policy(value)), alerts, local);
            case WITNESSES -> new EffectiveSettings(swarm.withWitnesses(witnesses(value)), alerts, local);
            case ALERTS ->
                new EffectiveSettings(
                        swarm,
                        new AlertsConfig(
                                alertUrl(value).map(url -> AlertsReader.webhook(url, local)), alerts.program()),
                        local);
        };
    }

    /** {@return a value in its canonical form} That of {@link SettingKey#ALERTS} is a secret. */
    public String value(SettingKey key) {
        return switch (key) {
            case POLICY -> swarm.heal().mode().label();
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

    private static HealMode policy(String value) {
        return Optional.ofNullable(LabelledEnum.parse(HealMode.class, value))
                .orElseThrow(() -> new IllegalArgumentException("the policy must be guarded or observe"));
    }

    private List<Witness> witnesses(String value) {
        try {
            return Stream.of(value.split("[,\\s]+", -1))
                    .map(text -> SwarmReader.witness(text, swarm.vips()))
                    .toList();
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "the witnesses must be " + SwarmReader.WITNESSES_FORM + "; put commas between them", e);
        }
    }

    /** Parses an alert URL, or {@link #OFF}. Throws as {@link #with} does. */
    public static Optional<URI> alertUrl(String value) {
        try {
            return value.equals(OFF) ? Optional.empty() : Optional.of(AlertsReader.url(value));
        } catch (IllegalArgumentException e) {
            // The cause is left out, because it quotes the URL.
            throw new IllegalArgumentException("the alert URL must begin with https:// or http://, or be off");
        }
    }
}
