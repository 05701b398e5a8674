package dev.holdfast.swarm.core.config;

import java.net.InetAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * {@code swarm}, and what healing must know of the rest of the configuration.
 *
 * @param enabled false: the agent never calls the engine
 * @param dockerHost {@code unix:///path}
 * @param advertiseAddress null: the address the Swarm knows this node by
 * @param vips the virtual addresses of all agents; a force never advertises one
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

    public SwarmConfig withMode(HealMode changed) {
        return new SwarmConfig(enabled, dockerHost, advertiseAddress, heal.with(changed, heal.witnesses()), vips);
    }

    public SwarmConfig withWitnesses(List<Witness> changed) {
        return new SwarmConfig(enabled, dockerHost, advertiseAddress, heal.with(heal.mode(), changed), vips);
    }

    /** {@return {@code DOCKER_HOST} of an environment, or the default} */
    public static String dockerHostOf(Map<String, String> environment) {
        String host = environment.getOrDefault("DOCKER_HOST", "").strip();
        return host.isEmpty() ? DEFAULT_DOCKER_HOST.toString() : host;
    }
}
