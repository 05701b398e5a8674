package dev.holdfast.agent.config;

import dev.holdfast.agent.config.UnsafeScriptPath.ScriptWritePolicy;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** A named tracker under {@code holdfast.vrrp}. */
public sealed interface TrackerConfig {
    /** Unique among those of its kind. */
    String name();

    /** The time from the start of one check to the start of the next. */
    Duration interval();

    /** Successes in a row until it counts as up. */
    default int rise() {
        return 1;
    }

    /** Failures in a row until it counts as down. */
    default int fall() {
        return 1;
    }

    /** The default weight, -254..254. An instance can override it. */
    int weight();

    /** Whether up and down are swapped by default. An instance can override it. */
    boolean reverse();

    /**
     * Returns a copy without weight and reverse, which matter only to instances. Equal copies describe the same check.
     */
    TrackerConfig withoutWeight();

    default TrackerKind kind() {
        return switch (this) {
            case ScriptConfig _ -> TrackerKind.SCRIPT;
            case CheckConfig _ -> TrackerKind.CHECK;
            case FileConfig _ -> TrackerKind.FILE;
            case ProcessConfig _ -> TrackerKind.PROCESS;
        };
    }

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
     * @param writers who may have write access to it if it runs as root
     */
    record ScriptConfig(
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

        @Override
        public ScriptConfig withoutWeight() {
            return new ScriptConfig(name, command, interval, timeout, rise, fall, 0, false, init, user, writers);
        }
    }

    /**
     * A service that the agent checks periodically by connecting to it.
     *
     * @param name unique among the checks
     * @param target the service to check
     * @param interval from one start to the next, 10 ms..1 d; default 1 s
     * @param timeout limit for the whole check (DNS lookup, connection, headers and body), 10 ms..1 d; default: the
     *     interval
     * @param rise successes in a row until it counts as up, 1..1000; default 1
     * @param fall failures in a row until it counts as down, 1..1000; default 1
     * @param weight -253..253, unless the tracking instance says otherwise; default 0, which means FAULT while down
     * @param reverse whether up and down are swapped, unless the tracking instance overrides it; default false
     */
    record CheckConfig(
            String name,
            Target target,
            Duration interval,
            Duration timeout,
            int rise,
            int fall,
            int weight,
            boolean reverse)
            implements TrackerConfig {

        /** The service to check. */
        public sealed interface Target {}

        /**
         * A GET that must be answered in full; redirects are not followed.
         *
         * @param url http or https, with a host and without a user
         * @param lowest the lowest accepted status, 100..599
         * @param highest the highest accepted status, not below the lowest
         * @param tlsVerify whether the certificate must be valid and match the URL's host; default true
         */
        public record Http(URI url, int lowest, int highest, boolean tlsVerify) implements Target {}

        /**
         * A connection that must be accepted.
         *
         * @param endpoint unresolved: the name is looked up each time
         */
        public record Tcp(InetSocketAddress endpoint) implements Target {}

        /**
         * A name that a server must resolve.
         *
         * @param server unresolved
         * @param name without a dot at its end
         */
        public record Dns(InetSocketAddress server, String name) implements Target {}

        @Override
        public CheckConfig withoutWeight() {
            return new CheckConfig(name, target, interval, timeout, rise, fall, 0, false);
        }
    }

    /**
     * A file that contains a number, like keepalived's {@code track_file}. The number times the weight is added to the
     * priority, and a product of -254 or less is a fault. With weight 0, every number except 0 is a fault. A missing file
     * counts as 0.
     *
     * @param name unique among the files
     * @param file its absolute path
     * @param interval time between reads, 10 ms..1 d; default 250 ms
     * @param initValue written into the file when the agent starts, if the file is not there
     * @param overwrite whether {@code initValue} also replaces an existing file; default false
     * @param weight -254..254, unless the tracking instance says otherwise; default 1
     * @param reverse whether the product is subtracted, or with weight 0 the number 0 is the fault; default false
     */
    record FileConfig(
            String name,
            Path file,
            Duration interval,
            Optional<Integer> initValue,
            boolean overwrite,
            int weight,
            boolean reverse)
            implements TrackerConfig {
        @Override
        public FileConfig withoutWeight() {
            return new FileConfig(name, file, interval, initValue, overwrite, 0, false);
        }
    }

    /**
     * Processes that must run on this host, as keepalived's {@code track_process}. Zombies do not count.
     *
     * @param name unique among the processes
     * @param process the process's name, or with {@code fullCommand} its first word, then parameters; at least one word
     * @param fullCommand whether the first word of the command line is compared instead of the kernel's name of the process
     *     (15 bytes); default: if the name begins with {@code /}
     * @param paramMatch which parameters match; default EXACT if any are given, or else ANY
     * @param quorum how many must run, 0..65535; default 1
     * @param quorumMax how many may run, 0..65535; empty: any number
     * @param interval time between checks, 10 ms..1 d; default 1 s
     * @param forkDelay how long the check must pass before it counts as up, 0..1 h; default 0
     * @param terminateDelay how long the check must fail before it counts as down, 0..1 h; default 0
     * @param weight -254..254, unless the tracking instance says otherwise; default 0
     * @param reverse whether up and down are swapped, unless the tracking instance overrides it; default false
     */
    record ProcessConfig(
            String name,
            List<String> process,
            boolean fullCommand,
            ParamMatch paramMatch,
            int quorum,
            Optional<Integer> quorumMax,
            Duration interval,
            Duration forkDelay,
            Duration terminateDelay,
            int weight,
            boolean reverse)
            implements TrackerConfig {

        /** How a process's parameters are compared. */
        public enum ParamMatch {
            /** Parameters are ignored. */
            ANY,
            /** The parameters must equal the configured ones. */
            EXACT,
            /** The parameters must start with the configured ones. */
            PARTIAL,
            /** Like PARTIAL, but the last configured parameter only has to be a prefix. */
            INITIAL
        }

        public ProcessConfig {
            process = List.copyOf(process);
        }

        @Override
        public ProcessConfig withoutWeight() {
            return new ProcessConfig(
                    name,
                    process,
                    fullCommand,
                    paramMatch,
                    quorum,
                    quorumMax,
                    interval,
                    forkDelay,
                    terminateDelay,
                    0,
                    false);
        }
    }
}
