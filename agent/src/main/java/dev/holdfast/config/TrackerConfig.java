package dev.holdfast.config;

import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;

/**
 * The definition of a tracker: a named, periodic health check that is either up or down. VRRP instances refer to
 * trackers in their {@link TrackConfig}, so that an unhealthy host releases its VIPs. Record components that all kinds
 * share are documented on the methods of this interface.
 */
public sealed interface TrackerConfig {
    /** Returns the name, which is unique among the trackers of the same kind. */
    String name();

    /** Returns the time from the start of one check to the start of the next. */
    Duration interval();

    /** Returns the number of consecutive successes after which the tracker is up. */
    int rise();

    /** Returns the number of consecutive failures after which the tracker is down. */
    int fall();

    /** Returns the effect on the priority, unless an instance's {@link TrackConfig.TrackerReference} overrides it. */
    int weight();

    /** Returns whether up and down are swapped, unless an instance overrides it. */
    boolean reverse();

    /**
     * Returns a copy without weight and reverse, which matter only to instances. Equal copies describe the same check.
     */
    TrackerConfig withoutWeight();

    default TrackerKind kind() {
        return switch (this) {
            case ScriptConfig _ -> TrackerKind.SCRIPT;
            case CheckConfig _ -> TrackerKind.CHECK;
        };
    }

    /**
     * A program that runs periodically. Exit status 0 means up.
     *
     * @param timeout the time after which a run counts as failed
     * @param init the state before the first result
     * @param user the user to run as; empty for the agent's own user
     * @param writers who may have write access to the program if it runs as root
     */
    @RecordBuilder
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
            implements TrackerConfig, TrackerConfigScriptConfigBuilder.With {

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
            return withWeight(0).withReverse(false);
        }
    }

    /**
     * A network service that the agent probes itself, without a script.
     *
     * @param timeout the limit for the whole probe, including the DNS lookup, the connection and the response
     */
    @RecordBuilder
    record CheckConfig(
            String name,
            Target target,
            Duration interval,
            Duration timeout,
            int rise,
            int fall,
            int weight,
            boolean reverse)
            implements TrackerConfig, TrackerConfigCheckConfigBuilder.With {

        /** The service to check. */
        public sealed interface Target {}

        /**
         * An HTTP GET that must return a complete response with an accepted status. Redirects are not followed.
         *
         * @param url an http or https URL without user information
         * @param minStatus the lowest accepted status code
         * @param maxStatus the highest accepted status code
         * @param tlsVerify whether the certificate must be valid and match the site's name
         * @param host the site's name for the Host header and for TLS, if it is not the URL's host
         */
        public record Http(URI url, int minStatus, int maxStatus, boolean tlsVerify, Optional<String> host)
                implements Target {}

        /**
         * A TCP port that must accept a connection.
         *
         * @param endpoint an unresolved address; the host name is looked up for each probe
         */
        public record Tcp(InetSocketAddress endpoint) implements Target {}

        /**
         * A DNS server that must resolve a name.
         *
         * @param server the unresolved address of the server
         * @param name the name to query, without a trailing dot
         */
        public record Dns(InetSocketAddress server, String name) implements Target {}

        @Override
        public CheckConfig withoutWeight() {
            return withWeight(0).withReverse(false);
        }
    }
}
