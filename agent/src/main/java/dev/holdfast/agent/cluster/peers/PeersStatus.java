package dev.holdfast.agent.cluster.peers;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.holdfast.swarm.core.cluster.AddressText;
import dev.holdfast.swarm.core.cluster.SwarmState;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The state of the peer channel and of the other agents, as shown in the status and the metrics.
 *
 * @param enabled whether the channel is configured, which requires a cluster token
 * @param detail the address that the channel listens on, or the reason why it does not listen
 * @param configured the number of cluster members, including this host; 0 if no members are known
 * @param agents the other agents, whether they are members or have only been discovered
 * @param requests the numbers of requests sent, by type and result ({@code success}, {@code rejected} or
 *     {@code failure})
 * @param refused the numbers of rejected connections and messages, by reason
 * @param duplicateNames the addresses of hosts that run under the same name, by that name
 * @param awaitsSigning whether {@code holdfast sign}, which enforces signed VRRP advertisements, has yet to be run or
 *     to finish
 */
public record PeersStatus(
        boolean enabled,
        String detail,
        int configured,
        List<Peer> agents,
        Map<String, Map<String, Long>> requests,
        Map<String, Long> refused,
        Map<String, List<String>> duplicateNames,
        boolean awaitsSigning) {
    /** Explains to the operator the limitations of an agent without a cluster token. */
    public static final String NO_TOKEN_WARNING =
            "This agent has no cluster token, so it cannot communicate with other agents. It shows only this host,"
                    + " recovers the quorum only if it is the last surviving manager, and cannot tell a planned"
                    + " reboot from a failure";

    /** The commands that give an agent a cluster token. */
    public static final String HOW_TO_JOIN =
            "sudo holdfast token   # on one host\nsudo holdfast join ADDRESS   # on each other host, with the address of the first";

    /** The status of an agent without a cluster token. */
    public static final PeersStatus OFF = new PeersStatus(
            false, "no token is configured (holdfast.peers.secret)", 0, List.of(), Map.of(), Map.of(), Map.of(), false);

    /** Copies the collections. */
    public PeersStatus {
        agents = List.copyOf(agents);
        requests = Map.copyOf(requests);
        refused = Map.copyOf(refused);
        duplicateNames = Map.copyOf(duplicateNames);
    }

    /**
     * Another agent, or an address at which an agent is expected.
     *
     * @param name the agent's name; empty if only its address is known
     * @param address the {@code host:port} of the agent's channel, if known
     * @param member whether the agent is on the cluster's member list
     * @param connected whether requests can be sent to the agent now
     * @param heardSecondsAgo the age of the agent's last heartbeat report; empty if none has arrived
     * @param master whether the agent was a VRRP MASTER according to that report
     * @param swarmState the Swarm state in that report, if it had one
     * @param connectionError why the agent is not connected; empty if it is
     */
    public record Peer(
            Optional<String> name,
            Optional<String> address,
            boolean member,
            boolean connected,
            Optional<Long> heardSecondsAgo,
            boolean master,
            Optional<SwarmState> swarmState,
            Optional<String> connectionError) {

        /** Returns a peer of which nothing but the name is known. */
        public static Peer neverContacted(String name) {
            return new Peer(
                    Optional.of(name),
                    /* address= */ Optional.empty(),
                    /* member= */ false,
                    /* connected= */ false,
                    /* heardSecondsAgo= */ Optional.empty(),
                    /* master= */ false,
                    /* swarmState= */ Optional.empty(),
                    Optional.of("never seen"));
        }

        /** Returns the address without the port, and without the brackets of an IPv6 address. */
        public Optional<String> host() {
            return address.map(text -> AddressText.splitPort(text)
                    .map(AddressText.HostAndPort::host)
                    .orElse(text));
        }

        /** Returns whether the agent's heartbeats, which it sends once a second, are still arriving. */
        public boolean isReporting() {
            // The age is rounded down to whole seconds, so this accepts a report that is less than two seconds old.
            return hasReportedWithin(1);
        }

        public boolean hasReportedWithin(long seconds) {
            return heardSecondsAgo.filter(age -> age <= seconds).isPresent();
        }
    }

    /** Returns the number of other agents that are connected. */
    @JsonProperty
    public long connected() {
        return agents.stream().filter(Peer::connected).count();
    }
}
