package dev.holdfast.config;

import dev.holdfast.config.script.Command;
import dev.holdfast.config.script.UnsafeScriptPath.ScriptWritePolicy;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The {@code holdfast.alerts} section: where this host delivers alerts for operators.
 *
 * @param webhook the URL that alerts are posted to, if one is configured
 * @param program the command that is run for each alert, if one is configured
 */
public record AlertsConfig(Optional<Webhook> webhook, Optional<Program> program) {
    /** The configuration without any receiver. */
    public static final AlertsConfig DISABLED = new AlertsConfig(Optional.empty(), Optional.empty());

    /** Returns whether at least one receiver is configured. */
    public boolean isEnabled() {
        return webhook.isPresent() || program.isPresent();
    }

    /**
     * A destination for alerts. URLs and command lines may contain secrets, so {@code toString()} returns only the
     * name of the configuration key.
     */
    public sealed interface Receiver {
        /** Returns the configuration key, such as {@code alerts.url}, which identifies the receiver on all hosts. */
        default String configKey() {
            return switch (this) {
                case Webhook _ -> "alerts.url";
                case Program _ -> "alerts.command";
            };
        }
    }

    /**
     * A receiver that gets one HTTP POST for each alert.
     *
     * @param shared whether the URL is the cluster-wide setting. Another host chose it, so it must not be able to reach
     *     this host's Docker API
     */
    public record Webhook(URI url, Format format, boolean shared) implements Receiver {
        /** The error message for a restricted URL. */
        public static final String RESTRICTION =
                "a loopback address or one of Docker's ports (2375 to 2377) is allowed only in alerts.url in a host's"
                        + " own configuration file";

        private static final Set<Integer> DOCKER_PORTS = Set.of(2375, 2376, 2377);

        /** Returns whether the URL has a loopback address or one of Docker's ports, without a DNS lookup. */
        public static boolean isRestricted(URI url) {
            if (DOCKER_PORTS.contains(url.getPort())) {
                return true;
            }
            try {
                return isLoopback(InetAddress.ofLiteral(url.getHost()));
            } catch (IllegalArgumentException e) {
                return url.getHost().matches("(?i)(.*\\.)?localhost\\.?");
            }
        }

        /** Like {@link #isRestricted}, but also resolves the host name, which may block. */
        public static boolean resolvesToRestricted(URI url) throws UnknownHostException {
            return isRestricted(url)
                    || Stream.of(InetAddress.getAllByName(url.getHost())).anyMatch(Webhook::isLoopback);
        }

        private static boolean isLoopback(InetAddress address) {
            // Allow 127.0.1.1, to which Debian resolves a host's own name. It cannot reach a service that only listens
            // on 127.0.0.1.
            return (address.isLoopbackAddress() && !address.getHostAddress().equals("127.0.1.1"))
                    || address.isAnyLocalAddress();
        }

        @Override
        public String toString() {
            return configKey();
        }
    }

    /**
     * A receiver that runs a command for each alert.
     *
     * @param writers who besides root may have write access to the program
     */
    public record Program(Command command, ScriptWritePolicy writers) implements Receiver {
        @Override
        public String toString() {
            return configKey();
        }
    }

    /** The format of a webhook's request body: Holdfast's own JSON, or what ntfy or Slack expects. */
    public enum Format implements LabeledEnum {
        JSON,
        NTFY,
        SLACK
    }
}
