package dev.holdfast.config;

import dev.holdfast.config.TrackerConfig.ScriptConfig;
import dev.holdfast.vrrp.engine.spec.EngineSpec;
import dev.holdfast.vrrp.engine.spec.EngineSpec.GroupSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.LinkDelay;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The {@code holdfast.vrrp} section: this host's VRRP instances (virtual routers) and the settings that they share.
 *
 * @param instances the instances, sorted by name
 * @param trackers the definitions of all health checks, sorted by kind and name
 * @param groups the sync groups, sorted by name
 * @param startupDelay how long after the agent's start the instances only listen
 * @param realTime whether the event loop uses real-time scheduling where that is permitted
 * @param nodes the host names in the {@code priorities} maps of all instances
 * @param scriptsMayForce whether scripts may run {@code docker swarm init --force-new-cluster} although Holdfast
 *     recovers the quorum itself
 * @param linkDelays the debounce times for link state changes, by interface name
 */
public record VrrpConfig(
        List<InstanceConfig> instances,
        List<TrackerConfig> trackers,
        List<GroupConfig> groups,
        Duration startupDelay,
        boolean realTime,
        Set<String> nodes,
        boolean scriptsMayForce,
        Map<String, LinkDelay> linkDelays) {

    /**
     * Above this many advertisements per second, {@link #startupSkew} is added to the startup delay. One instance never exceeds
     * it.
     */
    private static final long SKEW_ADVERTISEMENT_RATE = 100;

    private static final int HIGHEST_PRIORITY = 255;
    private static final Duration SKEW_PER_PRIORITY = Duration.ofMillis(4);

    public VrrpConfig {
        instances = List.copyOf(instances);
        trackers = List.copyOf(trackers);
        groups = List.copyOf(groups);
    }

    /** Returns the names of the instances that have a tracker, either directly or through their group. */
    public Set<String> trackedInstances() {
        return effectiveInstances().stream()
                .filter(instance -> Stream.of(TrackerKind.values())
                        .anyMatch(kind -> !instance.track().of(kind).isEmpty()))
                .map(InstanceConfig::name)
                .collect(Collectors.toSet());
    }

    /** Returns the configuration for the VRRP engine. */
    public EngineSpec engineSpec() {
        return new EngineSpec(
                specs(),
                groups.stream()
                        .map(group -> new GroupSpec(group.name(), group.members()))
                        .toList(),
                advertisementsPerSecond() > SKEW_ADVERTISEMENT_RATE ? startupDelay.plus(startupSkew()) : startupDelay,
                linkDelays);
    }

    private long advertisementsPerSecond() {
        return instances.stream()
                .mapToLong(instance ->
                        1_000 / instance.spec().advertisementInterval().toMillis())
                .sum();
    }

    /**
     * Returns an extra startup delay that is longer for lower priorities. VRRP staggers hosts by priority too, but
     * at short advertisement intervals only by milliseconds, which is less than startup times vary. Without this delay, a
     * low-priority host could take all addresses and lose them again at once.
     */
    private Duration startupSkew() {
        int highest = instances.stream()
                .mapToInt(instance -> instance.spec().priority())
                .max()
                .orElse(HIGHEST_PRIORITY);
        return SKEW_PER_PRIORITY.multipliedBy(HIGHEST_PRIORITY - highest);
    }

    /** Returns the instances, with the trackers of their sync groups added. */
    public List<InstanceConfig> effectiveInstances() {
        return instances.stream().map(this::withGroupTrackers).toList();
    }

    /** Returns whether any instance tracks the health of the local Swarm node. */
    public boolean tracksSwarm() {
        return effectiveInstances().stream()
                .anyMatch(instance -> instance.track().swarm().isPresent());
    }

    /** Finds one of {@link #effectiveInstances} by name. */
    public Optional<InstanceConfig> findInstance(String name) {
        return instances.stream()
                .filter(instance -> instance.name().equals(name))
                .findFirst()
                .map(this::withGroupTrackers);
    }

    private InstanceConfig withGroupTrackers(InstanceConfig instance) {
        for (GroupConfig group : groups) {
            if (group.members().contains(instance.name())) {
                return new InstanceConfig(instance.spec(), instance.track().merge(group.track()), instance.hooks());
            }
        }
        return instance;
    }

    /** Returns the VRRP engine's settings for each instance. */
    public List<InstanceSpec> specs() {
        return instances.stream().map(InstanceConfig::spec).toList();
    }

    /** Returns the trackers that are scripts. */
    public List<ScriptConfig> scripts() {
        return trackers.stream()
                .filter(ScriptConfig.class::isInstance)
                .map(ScriptConfig.class::cast)
                .toList();
    }

    /**
     * A sync group: instances that are MASTER together or not at all.
     *
     * @param name the unique name of the group
     * @param members the names of the instances; an instance belongs to at most one group
     * @param track the trackers that apply to every member, in addition to the member's own
     * @param hooks the commands to run when the group changes state
     */
    public record GroupConfig(String name, List<String> members, TrackConfig track, NotifyConfig hooks) {
        public GroupConfig {
            members = List.copyOf(members);
        }
    }

    /** Returns whether any instance uses this tracker. An unused tracker never runs. */
    public boolean isTracked(TrackerConfig tracker) {
        return effectiveInstances().stream()
                .flatMap(instance -> instance.track().of(tracker.kind()).stream())
                .anyMatch(reference -> reference.name().equals(tracker.name()));
    }
}
