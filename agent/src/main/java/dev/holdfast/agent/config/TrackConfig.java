package dev.holdfast.agent.config;

import dev.holdfast.agent.config.TrackerConfig.FileConfig;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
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
            case SWARM -> swarm.map(SwarmTracking::tracked).orElse(List.of());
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

    /**
     * How an instance tracks the health of this Swarm node: {@code track.swarm}.
     *
     * @param require the conditions that a healthy node must meet
     * @param ports TCP ports of this host that must accept a connection, 1..65535
     * @param rise successes in a row until it counts as up, 1..1000
     * @param fall failures in a row until it counts as down, 1..1000
     * @param weight -253..0; 0 means FAULT while down, and then {@code require} must not contain {@link Condition#MANAGER}
     * @param leaderWeight 0..253, added while this host leads the Swarm; 0 turns this off
     * @param fromFirstSwarm whether a host that has never been in a Swarm is healthy
     */
    public record SwarmTracking(
            Set<Condition> require,
            List<Integer> ports,
            int rise,
            int fall,
            int weight,
            int leaderWeight,
            boolean fromFirstSwarm) {
        /** The name of the tracker for this node's health. */
        public static final String HEALTH = "health";

        /** The name of the tracker that is up while this node is the leader. */
        public static final String LEADER = "leader";

        /** The settings for {@code swarm = on}. */
        public static final SwarmTracking ON = new SwarmTracking(
                EnumSet.of(Condition.DOCKER, Condition.READY, Condition.NOT_DRAINED), List.of(), 2, 3, 0, 0, false);

        /** The settings for {@code swarm = auto}. */
        public static final SwarmTracking AUTO = new SwarmTracking(ON.require, ON.ports, ON.rise, ON.fall, 0, 0, true);

        /** What can be required. */
        public enum Condition {
            /** The engine answers. */
            DOCKER,
            /** The node is in a Swarm, and the leader does not list it as down. */
            READY,
            /** The node's availability is not {@code drain}. */
            NOT_DRAINED,
            /**
             * The node is a manager of a Swarm that has a leader. This never causes FAULT, because healing a lost quorum
             * needs a MASTER.
             */
            MANAGER;

            /** As it is written in a configuration. */
            public String label() {
                return name().toLowerCase(Locale.ROOT).replace('_', '-');
            }
        }

        public SwarmTracking {
            require = Set.copyOf(require);
            ports = List.copyOf(ports);
        }

        /** Returns the health tracker, and the leader tracker if it has a weight. */
        List<TrackerReference> tracked() {
            List<TrackerReference> tracked = new ArrayList<>(List.of(new TrackerReference(HEALTH, weight, false)));
            if (leaderWeight > 0) {
                tracked.add(new TrackerReference(LEADER, leaderWeight, false));
            }
            return tracked;
        }

        /** Returns a copy without the weights, which matter only to instances. */
        public SwarmTracking withoutWeights() {
            return new SwarmTracking(require, ports, rise, fall, 0, 0, fromFirstSwarm);
        }
    }
}
