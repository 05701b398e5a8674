package dev.holdfast.swarm.core.config;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.net.InetAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The {@code swarm} section of the configuration, together with the VIPs from the VRRP section.
 *
 * @param enabled whether the agent uses Docker at all
 * @param dockerHost the Docker socket, as {@code unix:///path}
 * @param advertiseAddress the address to advertise when forcing a new cluster; by default, the node's current
 *     address in the Swarm
 * @param vips the VIPs of all agents, which must never be advertised because they move between hosts
 */
@RecordBuilder
public record SwarmConfig(
        boolean enabled, URI dockerHost, Optional<InetAddress> advertiseAddress, HealConfig heal, Set<InetAddress> vips)
        implements SwarmConfigBuilder.With {

    public static final URI DEFAULT_DOCKER_HOST = URI.create("unix:///var/run/docker.sock");

    public SwarmConfig {
        vips = Set.copyOf(vips);
    }

    public SwarmConfig withPolicy(RecoveryPolicy policy) {
        return withHeal(heal.withPolicy(policy));
    }

    public SwarmConfig withWitnesses(List<Witness> witnesses) {
        return withHeal(heal.withWitnesses(witnesses));
    }

    /** Returns the environment's {@code DOCKER_HOST}, or the default socket if it is not set. */
    public static String dockerHostOf(Map<String, String> environment) {
        String host = environment.getOrDefault("DOCKER_HOST", "").strip();
        return host.isEmpty() ? DEFAULT_DOCKER_HOST.toString() : host;
    }
}
