package dev.holdfast.vrrp.engine.spec;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The complete configuration of the engine on this host.
 *
 * @param instances the instances, whose names and {@linkplain InstanceSpec#id IDs} must be unique
 * @param groups the sync groups
 * @param startupDelay how long the instances only listen after the first configuration is applied
 * @param linkDelays the up and down delays, by interface name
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

    /** Returns the link delays, each {@linkplain LinkDelay#limitedFor limited} by the instances on its interface. */
    public Map<String, LinkDelay> effectiveLinkDelays() {
        Map<String, LinkDelay> limited = new HashMap<>(linkDelays);
        instances.forEach(spec -> limited.computeIfPresent(spec.interfaceName(), (_, delay) -> delay.limitedFor(spec)));
        return limited;
    }

    /**
     * The configuration of a {@link dev.holdfast.vrrp.policy.SyncGroup}.
     *
     * @param name a name that is unique among this host's groups
     * @param members the names of one or more instances, which must not belong to another group
     */
    public record GroupSpec(String name, List<String> members) {
        public GroupSpec {
            members = List.copyOf(members);
        }
    }
}
