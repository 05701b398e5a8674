package dev.holdfast.agent.config;

import dev.holdfast.agent.config.TrackerConfig.ScriptConfig;
import dev.holdfast.vrrp.engine.spec.EngineSpec;
import dev.holdfast.vrrp.engine.spec.EngineSpec.GroupSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.LinkDelay;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The virtual routers of this host.
 *
 * @param instances sorted by their unique names
 * @param trackers all scripts, checks, files and processes, sorted by kind and name
 * @param groups in the order of their names; each instance is a member of one at most
 * @param startupDelay how long after the agent's start all instances only listen
 * @param fifo where each transition is written as a line
 * @param realTime whether the event loop is scheduled in real time where that is permitted
 * @param nodes the hosts that {@code priorities} names in any instance
 * @param scriptsMayForce whether a script that forces a new Swarm cluster runs although Holdfast heals
 * @param linkDelays by the name of the interface
 */
public record VrrpConfig(
        List<InstanceConfig> instances,
        List<TrackerConfig> trackers,
        List<GroupConfig> groups,
        Duration startupDelay,
        Optional<Path> fifo,
        boolean realTime,
        Set<String> nodes,
        boolean scriptsMayForce,
        Map<String, LinkDelay> linkDelays) {
    /**
     * Above this many adverts per second, the code is too slow without a warm-up: while hundreds of instances take
     * over, the first ones send nothing for longer than Master_Down_Interval.
     */
    private static final long ADVERTS_OF_BUSY_HOST = 5000;

    /** Above this many adverts per second, the start gets a {@link #skew}. One instance never has as many. */
    private static final long ADVERTS_FOR_SKEW = 100;

    private static final int HIGHEST_PRIORITY = 255;
    private static final Duration SKEW_PER_PRIORITY = Duration.ofMillis(4);

    public VrrpConfig {
        instances = List.copyOf(instances);
        trackers = List.copyOf(trackers);
        groups = List.copyOf(groups);
    }

    /** {@return the names of the instances that have a tracker, also through their group} */
    public Set<String> trackedInstances() {
        return groupedInstances().stream()
                .filter(instance -> Stream.of(TrackerKind.values())
                        .anyMatch(kind -> !instance.track().of(kind).isEmpty()))
                .map(InstanceConfig::name)
                .collect(Collectors.toSet());
    }

    /** The configuration for the VRRP engine. */
    public EngineSpec engineSpec() {
        return new EngineSpec(
                specs(),
                groups.stream()
                        .map(group -> new GroupSpec(group.name(), group.members()))
                        .toList(),
                advertsPerSecond() > ADVERTS_FOR_SKEW ? startupDelay.plus(skew()) : startupDelay,
                linkDelays);
    }

    /** Whether the instances send so many adverts per second that the code needs a warm-up. */
    public boolean isBusy() {
        return advertsPerSecond() > ADVERTS_OF_BUSY_HOST;
    }

    private long advertsPerSecond() {
        return instances.stream()
                .mapToLong(instance -> 1_000 / instance.spec().advertInterval().toMillis())
                .sum();
    }

    /**
     * An extra startup delay that is longer for lower priorities. Hosts that start together can become ready further apart
     * than their Skew_Times, 39 ms for 100 priorities at 100 ms. Without the delay, a low-priority host could take all addresses and lose
     * them again at once.
     */
    private Duration skew() {
        int highest = instances.stream()
                .mapToInt(instance -> instance.spec().priority())
                .max()
                .orElse(HIGHEST_PRIORITY);
        return SKEW_PER_PRIORITY.multipliedBy(HIGHEST_PRIORITY - highest);
    }

    /** Returns the instances, with the trackers and the priority change setting of their sync groups added. */
    public List<InstanceConfig> groupedInstances() {
        return instances.stream().map(this::grouped).toList();
    }

    /** Whether any instance tracks the Swarm. */
    public boolean tracksSwarm() {
        return groupedInstances().stream()
                .anyMatch(instance -> instance.track().swarm().isPresent());
    }

    /** Finds one of {@link #groupedInstances} by name. */
    public Optional<InstanceConfig> instance(String name) {
        return instances.stream()
                .filter(instance -> instance.name().equals(name))
                .findFirst()
                .map(this::grouped);
    }

    private InstanceConfig grouped(InstanceConfig instance) {
        return groups.stream()
                .filter(group -> group.members().contains(instance.name()))
                .findFirst()
                .map(group -> new InstanceConfig(
                        instance.spec(),
                        instance.track().merge(group.track()),
                        instance.hooks()
                                .withPriorityChanges(instance.hooks().priorityChanges()
                                        || group.hooks().priorityChanges())))
                .orElse(instance);
    }

    /** The engine's settings for each instance. */
    public List<InstanceSpec> specs() {
        return instances.stream().map(InstanceConfig::spec).toList();
    }

    /** The scripts among the trackers. */
    public List<ScriptConfig> scripts() {
        return trackers.stream()
                .filter(ScriptConfig.class::isInstance)
                .map(ScriptConfig.class::cast)
                .toList();
    }

    /**
     * A sync group: instances that are MASTER together or not at all.
     *
     * @param name unique among the groups
     * @param members names of instances, one at least; each is in one group at most
     * @param track what each member tracks besides its own
     * @param hooks the programs that the group's transitions start
     */
    public record GroupConfig(String name, List<String> members, TrackConfig track, NotifyConfig hooks) {
        public GroupConfig {
            members = List.copyOf(members);
        }
    }

    /** Returns whether any instance uses this tracker. One that is not used never runs. */
    boolean isTracked(TrackerConfig tracker) {
        return groupedInstances().stream()
                .flatMap(instance -> instance.track().of(tracker.kind()).stream())
                .anyMatch(reference -> reference.name().equals(tracker.name()));
    }
}
