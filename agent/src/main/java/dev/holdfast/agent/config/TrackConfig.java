package dev.holdfast.agent.config;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The trackers that decide an instance's effective priority. Scripts, checks, files and processes refer to
 * {@link VrrpConfig#trackers()}, at most once to each.
 *
 * @param scripts programs that are run
 * @param interfaces network interfaces whose link must be up, besides the instance's own
 * @param checks services that the agent connects to
 * @param files files that hold a number
 * @param processes processes that must run
 * @param swarm how it tracks the Swarm; empty if it does not
 */
public record TrackConfig(
        List<TrackerReference> scripts,
        List<TrackerReference> interfaces,
        List<TrackerReference> checks,
        List<TrackerReference> files,
        List<TrackerReference> processes,
        Optional<SwarmTracking> swarm) {
    /** Tracks nothing. */
    public static final TrackConfig NONE = new TrackConfig(List.of(), List.of());

    public TrackConfig {
        scripts = List.copyOf(scripts);
        interfaces = List.copyOf(interfaces);
        checks = List.copyOf(checks);
        files = List.copyOf(files);
        processes = List.copyOf(processes);
    }

    /** Tracks only scripts and interfaces. */
    public TrackConfig(List<TrackerReference> scripts, List<TrackerReference> interfaces) {
        this(scripts, interfaces, List.of(), List.of(), List.of());
    }

    /** Does not track the Swarm. */
    public TrackConfig(
            List<TrackerReference> scripts,
            List<TrackerReference> interfaces,
            List<TrackerReference> checks,
            List<TrackerReference> files,
            List<TrackerReference> processes) {
        this(scripts, interfaces, checks, files, processes, Optional.empty());
    }

    /** Merges two configurations. If both name a tracker, this configuration wins. */
    TrackConfig and(TrackConfig others) {
        return new TrackConfig(
                both(scripts, others.scripts),
                both(interfaces, others.interfaces),
                both(checks, others.checks),
                both(files, others.files),
                both(processes, others.processes),
                swarm.or(others::swarm));
    }

    private static List<TrackerReference> both(List<TrackerReference> own, List<TrackerReference> others) {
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
            case FILE -> files;
            case PROCESS -> processes;
            case SWARM -> swarm.map(SwarmTracking::tracked).orElse(List.of());
        };
    }
}
