package dev.holdfast.vrrp.engine.spec;

import java.time.Duration;
import java.util.List;

/**
 * All that the engine is to run on this host.
 *
 * @param instances names are unique, and so are (interface, family, virtual router id)
 * @param groups which of them move together
 * @param startupDelay how long after the first {@code VrrpEngine.apply} all instances only listen, 0 or more; ignored once it has ended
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

    /**
     * A sync group as configured: instances that are MASTER together or not at all; see
     * {@link dev.holdfast.vrrp.policy.SyncGroup}.
     *
     * @param name unique among the groups of this host
     * @param members names of instances, one at least; each is in one group at most
     */
    public record GroupSpec(String name, List<String> members) {
        public GroupSpec {
            members = List.copyOf(members);
        }
    }
}
