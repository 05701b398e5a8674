package dev.holdfast.lab.bench;

import java.time.Duration;

/**
 * The durations and repetition counts of the benchmarks.
 *
 * @param trials the number of failovers between the same two processes
 * @param freshTrials the number of failovers that each use newly started processes
 * @param handovers the number of planned handovers, which other benchmarks also use as their repetition count
 * @param busy how long {@link BusyCores} keeps the CPUs busy
 * @param kills how often the MASTER is killed, or a service is updated or drained
 * @param starts how often the startup time is measured
 * @param restarts how often a restart is measured under each CPU limit
 * @param memory how long the agent runs before its memory usage is read
 * @param heals how often a Swarm loses managers
 * @param healWatch how long after the managers return the Swarm is inspected
 */
record Plan(
        int trials,
        int freshTrials,
        int handovers,
        Duration busy,
        int kills,
        int starts,
        int restarts,
        Duration memory,
        int heals,
        Duration healWatch) {
    /** The plan that the goals are defined for. */
    static final Plan FULL =
            new Plan(100, 20, 10, Duration.ofSeconds(60), 5, 10, 7, Duration.ofMinutes(30), 3, Duration.ofMinutes(5));

    /** The plan for {@code --quick}, which gives a rough estimate. */
    static final Plan QUICK =
            new Plan(15, 3, 2, Duration.ofSeconds(20), 1, 5, 3, Duration.ofSeconds(30), 1, Duration.ofMinutes(2));
}
