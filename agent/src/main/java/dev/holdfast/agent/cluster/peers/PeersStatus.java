package dev.holdfast.agent.cluster.peers;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The other agents, as this one sees them.
 *
 * @param enabled whether there is a channel
 * @param detail where it listens, or why it does not, or why there is none
 * @param configured how many agents are members, this one included; 0 if nobody is named
 * @param peers the others that are configured, found or heard
 * @param requests what was asked of others: by type, and by result {@code answered}, {@code refused} or {@code no-answer}
 * @param refused what was refused, by reason
 * @param awaitsSigning whether {@code holdfast sign} is still to be run, or to finish
 */
public record PeersStatus(
        @JsonProperty("enabled") boolean enabled,
        String detail,
        int configured,
        @JsonProperty("agents") List<Peer> peers,
        Map<String, Map<String, Long>> requests,
        Map<String, Long> refused,
        boolean awaitsSigning) {
    /** What an agent without a secret can't do. */
    public static final String NO_TOKEN_WARNING =
            "This agent has no token, so it talks to no other agent: it shows only this host,"
                    + " heals a Swarm only as its last living manager, and can't tell a planned reboot from a loss";

    /** The commands that give it one. */
    public static final String HOW_TO_JOIN =
            "sudo holdfast token   # on one host\nsudo holdfast join ADDRESS   # on each other host, with the address of the first";

    /** There is no channel. */
    public static final PeersStatus OFF = new PeersStatus(
            false, "no token is configured (holdfast.peers.secret)", 0, List.of(), Map.of(), Map.of(), false);

    /** Copies the collections. */
    public PeersStatus {
        peers = List.copyOf(peers);
        requests = Map.copyOf(requests);
        refused = Map.copyOf(refused);
    }

    /**
     * Another agent, or an address where one is expected.
     *
     * @param name empty before it was ever reached
     * @param address where it is asked; empty if only its reports are known
     * @param counts whether it is a member
     * @param connected whether it can be asked now
     * @param heardSecondsAgo when it last reported; null if it never did
     * @param master whether it said it is MASTER
     * @param swarmState the Swarm state that it reported; empty if none
     * @param reason why it can't be asked; empty if it can
     */
    public record Peer(
            String name,
            String address,
            boolean counts,
            boolean connected,
            @Nullable Long heardSecondsAgo,
            boolean master,
            String swarmState,
            String reason) {

        /** {@return its address without the port} */
        public String host() {
            return address.replaceAll("^\\[|]?:\\d+$", "");
        }
    }

    /** {@return how many other agents can be asked now} */
    @JsonProperty
    public long connected() {
        return peers.stream().filter(Peer::connected).count();
    }
}
