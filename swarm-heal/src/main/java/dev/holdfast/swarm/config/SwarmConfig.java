package dev.holdfast.swarm.config;

import java.net.InetAddress;
import java.net.URI;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * {@code swarm}, and what healing must know of the rest of the configuration.
 *
 * @param enabled false: the engine is never asked, nothing is ever done
 * @param dockerHost {@code unix:///path} or {@code tcp://host:port}
 * @param advertiseAddress null: the address the Swarm knows this node by
 * @param vips every address that any agent may move: never to be advertised
 */
public record SwarmConfig(
        boolean enabled,
        URI dockerHost,
        @Nullable InetAddress advertiseAddress,
        HealConfig heal,
        Set<InetAddress> vips) {

    public static final URI DEFAULT_DOCKER_HOST = URI.create("unix:///var/run/docker.sock");

    public SwarmConfig {
        vips = Set.copyOf(vips);
    }

    /** {@return the same with another policy} */
    public SwarmConfig withMode(HealMode changed) {
        return new SwarmConfig(enabled, dockerHost, advertiseAddress, heal.withMode(changed), vips);
    }

    /** {@return {@code DOCKER_HOST} of an environment, or the default} */
    public static String dockerHostOf(Map<String, String> environment) {
        String host = environment.getOrDefault("DOCKER_HOST", "").strip();
        return host.isEmpty() ? DEFAULT_DOCKER_HOST.toString() : host;
    }
}
