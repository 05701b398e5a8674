package dev.holdfast.agent.config;

import dev.holdfast.agent.log.LogSetup;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.gate.Gate;
import java.net.InetSocketAddress;
import java.util.List;

/**
 * Everything the agent is configured with.
 *
 * @param node this host's name among the agents; default: the host name
 * @param log the form of the log
 * @param http the read-only HTTP interface
 * @param vrrp the virtual routers and the scripts they track
 * @param swarm how the agent monitors and heals Docker Swarm
 * @param peers the channel between the agents
 * @param alerts where messages for people go
 * @param local how the file relates to the cluster's settings
 */
public record HoldfastConfig(
        String node,
        LogSetup.Format log,
        HttpConfig http,
        VrrpConfig vrrp,
        SwarmConfig swarm,
        PeersConfig peers,
        AlertsConfig alerts,
        LocalSettings local) {

    /** Whether a script that forces a new Swarm cluster may run. Only the file can allow that: whoever pauses healing with {@code holdfast set} wants no force at all. */
    public boolean scriptsMayForce() {
        return vrrp.scriptsMayForce()
                || !swarm.enabled()
                || Gate.leavesForceToScripts(swarm.heal().mode());
    }

    /**
     * The read-only HTTP interface.
     *
     * @param listen a literal address and a port 1..65535; default {@code 0.0.0.0:9651}
     * @param allowedHosts DNS names to answer under, besides this host's own
     * @param keepalivedMetrics whether {@code /metrics} also exports the metric names of keepalived-exporter
     */
    public record HttpConfig(InetSocketAddress listen, List<String> allowedHosts, boolean keepalivedMetrics) {}

    /**
     * The channel between the agents.
     *
     * @param listen a literal address and a port 1..65535; default {@code 0.0.0.0:9652}
     * @param secrets this agent authenticates with the first and accepts all of them; empty: there is no channel
     * @param seeds agents to ask for the member list
     * @param signAdverts when adverts are signed with a key from the secret
     */
    public record PeersConfig(
            InetSocketAddress listen,
            List<ClusterSecret> secrets,
            List<InetSocketAddress> seeds,
            SignAdverts signAdverts) {
        /** The default port. */
        public static final int PORT = 9652;

        public PeersConfig {
            secrets = List.copyOf(secrets);
            seeds = List.copyOf(seeds);
        }

        /** {@return whether there is a channel} */
        public boolean isOn() {
            return !secrets.isEmpty();
        }
    }

    /** The values of {@code peers.sign-adverts}. */
    public enum SignAdverts {
        /** Once the member list says so. */
        AUTO,
        /** From the first advert on. */
        ALWAYS,
        /** Another VRRP program takes part for good. */
        NEVER
    }
}
