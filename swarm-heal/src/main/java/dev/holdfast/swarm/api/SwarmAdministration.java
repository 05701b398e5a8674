package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.NetworkAttachment;
import dev.holdfast.swarm.core.cluster.NodeAddresses;
import dev.holdfast.swarm.core.cluster.NodeSetup;
import dev.holdfast.swarm.core.cluster.Secret;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/**
 * The Docker operations on the Swarm's membership and stored objects that self-healing uses. Methods block. Each
 * request to Docker times out after 60 seconds, and a method may send several. A response does not prove that a change
 * did or did not happen, so callers read the state again. Failure messages never contain a join token.
 */
public interface SwarmAdministration {

    /** Reads the node-local settings that {@link #leave} discards. */
    ApiReply<NodeSetup> readNodeSetup();

    /** Reconnects a container to a network, where it gets a new address. */
    @Mutating
    ApiReply<String> attach(NetworkAttachment attachment);

    /** Leaves the Swarm with {@code --force}. Docker deletes this node's Swarm state and stops its tasks. */
    @Mutating
    ApiReply<String> leave();

    /** Joins a Swarm. This node must not be in one. */
    @Mutating
    ApiReply<String> join(JoinRequest request);

    /** Reads the join tokens. Succeeds only on a manager of a Swarm that has a leader. */
    ApiReply<JoinTokens> readJoinTokens();

    /** Lists the user-created objects. Succeeds only on a manager of a Swarm that has a leader. */
    ApiReply<SwarmInventory> readInventory();

    /** Demotes a manager to a worker. */
    @Mutating
    ApiReply<String> demote(String nodeId);

    /** Copies the labels and the availability from one node, which may be down, to another. */
    @Mutating
    ApiReply<String> copyNodeSettings(String sourceNodeId, String targetNodeId);

    /** Removes a node from the node list. Docker refuses if the node is a manager or is not down. */
    @Mutating
    ApiReply<String> removeNode(String nodeId);

    /**
     * The parameters of {@code docker swarm join}.
     *
     * @param managers the managers to try; at least one
     * @param advertise an address of this host that is not a VIP
     * @param port the Raft port to use if this node becomes a manager, 1 to 65535
     * @param availability the new node's availability; Docker's default is active
     * @param addresses the address options that the node had before it left
     */
    record JoinRequest(
            Secret token,
            List<Endpoint> managers,
            InetAddress advertise,
            int port,
            Optional<Availability> availability,
            NodeAddresses addresses) {

        public JoinRequest {
            managers = List.copyOf(managers);
            if (managers.isEmpty()) {
                throw new IllegalArgumentException("no manager to join");
            }
        }
    }

    /** Drains an active node and gives it the label {@code holdfast.drained}, or undoes a drain or pause. */
    @Mutating
    ApiReply<String> setDrained(String nodeId, boolean drained);

    /** Pauses an active node and gives it the label {@code holdfast.paused}. */
    @Mutating
    ApiReply<String> pause(String nodeId);

    /**
     * Makes Raft write a snapshot, by briefly setting the Swarm's snapshot interval to 1. An interrupted call must be
     * retried, because it may not have restored the interval.
     */
    @Mutating
    ApiReply<String> triggerRaftSnapshot();

    /** Reads the version of the Swarm's settings and join tokens. Requires a leader. */
    ApiReply<Long> readSettingsVersion();

    /**
     * Writes the Swarm's settings back unchanged, so that every manager records on disk that the previous change is
     * committed. It is not {@link Mutating}, because it changes nothing but their version. Requires a leader.
     */
    ApiReply<String> flushRaftLog();
}
