package dev.holdfast.agent.config;

import java.time.Duration;
import java.util.Optional;

/**
 * A program that runs periodically. Exit status 0 means up.
 *
 * @param name unique among the scripts
 * @param command what is run
 * @param interval from one start to the next, 10 ms..1 d; default 1 s
 * @param timeout when a run counts as failed, 10 ms..1 d; default: the interval
 * @param rise successes in a row until it counts as up, 1..1000; default 1
 * @param fall failures in a row until it counts as down, 1..1000; default 1
 * @param weight -253..253, unless the tracking instance says otherwise; default 0, which means FAULT while down
 * @param reverse whether up and down are swapped, unless the tracking instance overrides it; default false
 * @param init its state before the first result; default unknown
 * @param user who runs it; empty: the agent's own user
 * @param writers who else may be able to change it if it runs as root
 */
public record ScriptConfig(
        String name,
        Command command,
        Duration interval,
        Duration timeout,
        int rise,
        int fall,
        int weight,
        boolean reverse,
        Init init,
        Optional<String> user,
        ScriptWritePolicy writers)
        implements TrackerConfig {

    /**
     * The state of a script when the agent starts. Leaving UP or DOWN takes {@code fall} or {@code rise} results, as
     * usual.
     */
    public enum Init {
        UP,
        DOWN,
        /** The script has no effect until its first result, which counts at once. */
        UNKNOWN
    }

    /** Uses the default {@code writers}. */
    public ScriptConfig(
            String name,
            Command command,
            Duration interval,
            Duration timeout,
            int rise,
            int fall,
            int weight,
            boolean reverse,
            Init init,
            Optional<String> user) {
        this(name, command, interval, timeout, rise, fall, weight, reverse, init, user, ScriptWritePolicy.GROUP);
    }

    @Override
    public ScriptConfig withoutWeight() {
        return new ScriptConfig(name, command, interval, timeout, rise, fall, 0, false, init, user, writers);
    }
}
