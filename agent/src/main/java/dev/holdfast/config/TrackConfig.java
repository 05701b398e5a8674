package dev.holdfast.config;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The {@code track} section of a VRRP instance or sync group. It lists the trackers (health checks) whose
 * results change the instance's priority or put it into the FAULT state. Scripts and checks
 * refer by name to definitions in {@link VrrpConfig#trackers()}.
 *
 * @param scripts programs that must exit with status 0
 * @param interfaces network interfaces whose link must be up, besides the instance's own
 * @param checks HTTP, TCP or DNS services that must respond
 * @param swarm when the health of the local Swarm node is tracked; empty if it is not
 */
public record TrackConfig(
        List<TrackerReference> scripts,
        List<TrackerReference> interfaces,
        List<TrackerReference> checks,
        Optional<SwarmTracking> swarm) {

    /** The built-in tracker for the local Swarm node. It has no weight, so a failure means FAULT. */
    private static final TrackerReference SWARM_HEALTH = new TrackerReference("health", 0, false);

    public TrackConfig {
        scripts = List.copyOf(scripts);
        interfaces = List.copyOf(interfaces);
        checks = List.copyOf(checks);
    }

    /** Merges two configurations. If both name a tracker, this configuration wins. */
    TrackConfig merge(TrackConfig others) {
        return new TrackConfig(
                mergeLists(scripts, others.scripts),
                mergeLists(interfaces, others.interfaces),
                mergeLists(checks, others.checks),
                swarm.or(others::swarm));
    }

    private static List<TrackerReference> mergeLists(List<TrackerReference> own, List<TrackerReference> others) {
        Set<String> names = own.stream().map(TrackerReference::name).collect(Collectors.toSet());
        return Stream.concat(own.stream(), others.stream().filter(other -> !names.contains(other.name())))
                .toList();
    }

    /** Returns the trackers of one kind, in configuration order. */
    public List<TrackerReference> of(TrackerKind kind) {
        return switch (kind) {
            case SCRIPT -> scripts;
            case INTERFACE -> interfaces;
            case CHECK -> checks;
            case SWARM -> swarm.isPresent() ? List.of(SWARM_HEALTH) : List.of();
        };
    }

    /**
     * An instance's reference to a tracker. Weight and reverse default to the tracker's own settings.
     *
     * @param name the tracker's name
     * @param weight the effect on the priority, -253..253. A positive weight is added while the tracker is up, a
     *     negative one while it is down. With 0, a failure means FAULT
     * @param reverse whether up and down are swapped
     */
    public record TrackerReference(String name, int weight, boolean reverse) {}

    /** How an instance tracks the health of this Swarm node: {@code track.swarm}. */
    public enum SwarmTracking {
        /** The node's health is always tracked. */
        ON,
        /** Tracking starts once this host has been a member of a Swarm. */
        AUTO
    }
}
