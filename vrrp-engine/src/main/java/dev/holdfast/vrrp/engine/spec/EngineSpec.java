package dev.holdfast.vrrp.engine.spec;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * All that the engine is to run on this host.
 *
 * @param instances names are unique, and so are (interface, family, virtual router id)
 * @param groups which of them move together
 * @param startupDelay how long after the first {@code VrrpEngine.apply} all instances only listen, 0 or more; ignored once it has ended
 * @param linkDelays by the name of the interface
 */
public record EngineSpec(
        List<InstanceSpec> instances,
        List<GroupSpec> groups,
        Duration startupDelay,
        Map<String, LinkDelay> linkDelays) {
    public EngineSpec {
        instances = List.copyOf(instances);
        groups = List.copyOf(groups);
        linkDelays = Map.copyOf(linkDelays);
    }

    /** The delays, each {@linkplain LinkDelay#limitedFor limited} by the instances on its interface. */
    public Map<String, LinkDelay> effectiveLinkDelays() {
        Map<String, LinkDelay> limited = new HashMap<>(linkDelays);
        instances.forEach(spec -> limited.computeIfPresent(spec.interfaceName(), (_, delay) -> delay.limitedFor(spec)));
        return limited;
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
