package dev.holdfast.config;

import dev.holdfast.swarm.core.reason.LabeledEnum;

/**
 * The kinds of tracker (health check) that can affect a VRRP instance. {@link TrackConfig} describes each kind.
 */
public enum TrackerKind implements LabeledEnum {
    SCRIPT("scripts"),
    INTERFACE("interfaces"),
    CHECK("checks"),
    SWARM("swarm");

    private final String key;

    TrackerKind(String key) {
        this.key = key;
    }

    /** Returns the configuration key for this kind, under {@code vrrp} and under an instance's {@code track}. */
    public String key() {
        return key;
    }
}
