package dev.holdfast.config;

import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.core.cluster.Subnet;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.peer.SettingKey;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * The agent's complete, validated configuration: the {@code holdfast} object of the file. The keys are described in
 * docs/reference/configuration.md.
 *
 * @param node this host's name among the agents
 * @param log the log format
 * @param http the read-only HTTP server
 * @param vrrp the virtual routers and their health checks
 * @param swarm how the agent monitors Docker Swarm and recovers its quorum
 * @param peers the TLS channel between the agents
 * @param alerts where alerts for operators are delivered
 * @param local which cluster-wide settings this file overrides
 */
public record HoldfastConfig(
        String node,
        LogFormat log,
        HttpConfig http,
        VrrpConfig vrrp,
        SwarmConfig swarm,
        PeersConfig peers,
        AlertsConfig alerts,
        LocalSettings local) {

    /**
     * Returns whether user scripts may run {@code docker swarm init --force-new-cluster}. They may if the file allows
     * it explicitly or disables Holdfast's own recovery. Cluster-wide settings are ignored here, because an operator
     * who pauses self-healing with {@code holdfast set} does not want a script to take over.
     */
    public boolean scriptsMayForce() {
        boolean fileTurnsHealingOff = local.overridden().contains(SettingKey.POLICY)
                && !swarm.heal().policy().repairsAutomatically();
        return vrrp.scriptsMayForce() || !swarm.enabled() || fileTurnsHealingOff;
    }

    /**
     * The read-only HTTP server for the status page and the metrics.
     *
     * @param listen the address and port to bind
     * @param allowedHosts the DNS names accepted in the Host header, besides this host's own names
     * @param allowedNetworks the networks whose clients are served, besides the private and local ones
     */
    public record HttpConfig(InetSocketAddress listen, List<String> allowedHosts, List<Subnet> allowedNetworks) {}

    /**
     * The mutual TLS channel between the agents.
     *
     * @param listen the address and port to bind
     * @param secrets the cluster secrets: this agent authenticates with the first and accepts any of them; without a
     *     secret, the channel is disabled
     * @param seeds the agents from which to fetch the member list
     * @param signAdvertisements when VRRP advertisements are signed with a key derived from the secret
     */
    public record PeersConfig(
            InetSocketAddress listen,
            List<ClusterSecret> secrets,
            List<InetSocketAddress> seeds,
            SignAdvertisements signAdvertisements) {
        /** The port at which another agent is expected unless one is given. It equals the default in reference.conf. */
        public static final int DEFAULT_PORT = 9652;

        public PeersConfig {
            secrets = List.copyOf(secrets);
            seeds = List.copyOf(seeds);
        }

        /** Returns whether the channel is enabled. */
        public boolean isEnabled() {
            return !secrets.isEmpty();
        }
    }

    /** The values of {@code peers.sign-adverts}. */
    public enum SignAdvertisements {
        /** Advertisements are signed once signing has been enabled cluster-wide, for example by {@code holdfast sign}. */
        AUTO,
        /** Advertisements are signed from the start. */
        ALWAYS,
        /** Advertisements are never signed, for networks where another VRRP implementation takes part. */
        NEVER
    }
}
