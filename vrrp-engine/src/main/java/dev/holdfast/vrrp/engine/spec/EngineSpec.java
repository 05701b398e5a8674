package dev.holdfast.vrrp.engine.spec;

import java.time.Duration;
import java.util.List;

/**
 * All that the engine is to run on this host.
 *
 * @param instances names are unique, and so are (interface, family, virtual router id)
 * @param groups which of them move together
 * @param startupDelay how long after the first {@code VrrpEngine.apply} all instances only listen, 0 or more; ignored
 *     afterwards
 */
public record EngineSpec(List<InstanceSpec> instances, List<GroupSpec> groups, Duration startupDelay) {
    public EngineSpec {
        instances = List.copyOf(instances);
        groups = List.copyOf(groups);
    }

    /** Instances without groups or a start-up delay. */
    public static EngineSpec of(List<InstanceSpec> instances) {
        return new EngineSpec(instances, List.of(), Duration.ZERO);
    }
}
