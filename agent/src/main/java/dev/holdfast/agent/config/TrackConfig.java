package dev.holdfast.agent.config;

import dev.holdfast.agent.config.TrackerConfig.FileConfig;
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

    public TrackConfig {
        scripts = List.copyOf(scripts);
        interfaces = List.copyOf(interfaces);
        checks = List.copyOf(checks);
        files = List.copyOf(files);
        processes = List.copyOf(processes);
    }

    /** Merges two configurations. If both name a tracker, this configuration wins. */
    TrackConfig merge(TrackConfig others) {
        return new TrackConfig(
                mergeLists(scripts, others.scripts),
                mergeLists(interfaces, others.interfaces),
                mergeLists(checks, others.checks),
                mergeLists(files, others.files),
                mergeLists(processes, others.processes),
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
            case FILE -> files;
            case PROCESS -> processes;
            case SWARM -> swarm.isPresent() ? List.of(new TrackerReference("health", 0, false)) : List.of();
        };
    }

    /**
     * An instance's reference to a tracker. Weight and reverse default to the tracker's own settings.
     *
     * @param name the tracker's name
     * @param weight -254..254; 0: down means FAULT, positive: added while up, negative: subtracted while down; for a file
     *     see {@link FileConfig}
     * @param reverse whether up and down are swapped
     */
    public record TrackerReference(String name, int weight, boolean reverse) {}

    /** How an instance tracks the health of this Swarm node: {@code track.swarm}. */
    public enum SwarmTracking {
        /** From the start. */
        ON,
        /** From the moment when this host is first seen in a Swarm. */
        AUTO
    }
}
