package dev.holdfast.agent.monitoring.problems;

import java.time.Duration;

/**
 * The delays of alerting. Reports are usually five seconds apart, so most delays are one second less than a multiple of
 * five, which keeps jitter from adding a whole report.
 */
public final class Delays {

    /** The time until the next report. Problems that fire within it share a notification. */
    public static final Duration ONE_POLL = Duration.ofSeconds(4);

    /** Long enough for an agent to restart or to reconnect, and for Swarm to replace a task. */
    public static final Duration SHORT = Duration.ofSeconds(14);

    /** Longer than an election, a typical deployment, or the wait for Docker's first health check. */
    public static final Duration USUAL = Duration.ofSeconds(39);

    /** The delay for warnings, and the time that Docker may need to settle after a host has left or returned. */
    public static final Duration LONG = Duration.ofMinutes(2);

    /** How long a problem must be gone before it has cleared. A shorter gap does not interrupt it. */
    public static final Duration CLEAR = Duration.ofSeconds(29);

    /** How long a problem must be gone before its alert is resolved. */
    public static final Duration RESOLVE = Duration.ofSeconds(59);

    /** A problem that comes back within this time is flapping, and must then be gone this long to be resolved. */
    public static final Duration FLAP = Duration.ofMinutes(5);

    /** The time between a notification and a later one that is not urgent, like Alertmanager's {@code group_interval}. */
    public static final Duration GROUP_INTERVAL = Duration.ofSeconds(89);

    /** The longest time for which a notification waits for other news. */
    public static final Duration MAX_WAIT = Duration.ofMinutes(3);

    private Delays() {}
}
