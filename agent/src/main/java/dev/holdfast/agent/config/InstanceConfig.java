package dev.holdfast.agent.config;

import dev.holdfast.vrrp.engine.spec.InstanceSpec;

/**
 * One virtual router with its trackers and hooks.
 *
 * @param spec what the engine runs
 * @param track what raises or lowers its priority, or faults it
 * @param hooks the programs that its transitions start
 */
public record InstanceConfig(InstanceSpec spec, TrackConfig track, NotifyConfig hooks) {

    public String name() {
        return spec.name();
    }
}
