package dev.holdfast.swarm.core.cluster;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.Optional;

/**
 * This host's Swarm node, as a leader last listed it. Holdfast persists the record for a later rejoin, because Docker
 * forgets the role, and often the ID, of a manager that has dropped out of the Swarm.
 *
 * @param cluster the Swarm's settings; empty if no leader has listed this node
 * @param address the address under which the Swarm lists the node
 * @param port the node's Raft port
 * @param manager whether the node's role was manager
 * @param epoch how many forced recoveries the node's Raft state had been through when the node was listed
 */
@RecordBuilder
public record OwnNode(
        String id,
        Optional<ClusterFacts> cluster,
        Optional<String> address,
        int port,
        boolean manager,
        long epoch,
        Availability availability)
        implements OwnNodeBuilder.With {

    /** Returns the record for a node that no leader has listed yet, so that only its ID and address are known. */
    private static OwnNode unlisted(String id, Optional<String> address) {
        return new OwnNode(
                id,
                Optional.empty(),
                address,
                Endpoint.SWARM_PORT,
                /* manager= */ false,
                /* epoch= */ 0,
                Availability.ACTIVE);
    }

    /** Returns the ID of the node's cluster, once a leader has listed the node. */
    public Optional<String> clusterId() {
        return cluster.map(ClusterFacts::id);
    }

    /** Returns this host's node after a poll of Docker. Without a leader, only a new node ID changes the record. */
    public static Optional<OwnNode> update(Optional<OwnNode> previous, SwarmSnapshot snapshot, long currentEpoch) {
        if (snapshot.self().isEmpty() || snapshot.cluster().isEmpty()) {
            boolean hasNewId =
                    snapshot.nodeId().isPresent() && !snapshot.nodeId().equals(previous.map(OwnNode::id));
            return hasNewId ? snapshot.nodeId().map(id -> unlisted(id, snapshot.nodeAddress())) : previous;
        }
        SwarmNode self = snapshot.self().orElseThrow();
        int previousPort = previous.map(OwnNode::port).orElse(Endpoint.SWARM_PORT);
        return Optional.of(new OwnNode(
                self.id(),
                snapshot.cluster(),
                snapshot.nodeAddress(),
                self.raftEndpoint().map(Endpoint::port).orElse(previousPort),
                self.isManagerByRole(),
                currentEpoch,
                self.availability()));
    }

    /** Returns a copy with the ID and address that the host has received by rejoining the same Swarm. */
    public OwnNode rejoinedAs(String newId, Optional<String> newAddress) {
        return withId(newId).withAddress(newAddress);
    }

    public OwnNode asWorker() {
        return withManager(false);
    }
}
