package dev.holdfast.config;

import dev.holdfast.vrrp.engine.spec.InstanceSpec;

/**
 * The configuration of one VRRP instance (a virtual router), from {@code holdfast.vrrp.instances.NAME}.
 *
 * @param spec the protocol settings that the VRRP engine runs
 * @param track the health checks that change the instance's priority or put it into the FAULT state
 * @param hooks the commands to run when the instance changes state
 */
public record InstanceConfig(InstanceSpec spec, TrackConfig track, NotifyConfig hooks) {

    public String name() {
        return spec.name();
    }
}
