package dev.holdfast.agent.config;

import dev.holdfast.swarm.core.reason.LabelledEnum;

/** What can be tracked. */
public enum TrackerKind implements LabelledEnum {
    SCRIPT("scripts"),
    INTERFACE("interfaces"),
    CHECK("checks"),
    FILE("files"),
    PROCESS("processes"),
    SWARM("swarm");

    private final String key;

    TrackerKind(String key) {
        this.key = key;
    }

    /** The configuration key for this kind, under {@code vrrp} and under an instance's {@code track}. */
    public String key() {
        return key;
    }
}
