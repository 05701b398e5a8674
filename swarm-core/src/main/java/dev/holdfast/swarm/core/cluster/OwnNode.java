package dev.holdfast.swarm.core.cluster;

import java.util.Optional;

/**
 * This host's Swarm node, as a leader last listed it. Holdfast persists the record for a later rejoin, because
 * Docker forgets the role, and often the id, of a manager that has dropped out of the Swarm.
 *
 * @param cluster the Swarm's settings; empty if no leader has listed this node
 * @param address the address under which the Swarm lists the node
 * @param port the node's Raft port
 * @param manager whether the node's role was manager
 * @param epoch the number of the last forced new cluster in the node's Raft state at that time
 */
public record OwnNode(
        String id,
        Optional<ClusterFacts> cluster,
        String address,
        int port,
        boolean manager,
        long epoch,
        Availability availability) {
    /** The value before the first poll of Docker. */
    public static final OwnNode INITIAL = unlisted("", "");

    private static OwnNode unlisted(String id, String address) {
        return new OwnNode(
                id,
                Optional.empty(),
                address,
                Endpoint.SWARM_PORT,
                /* manager= */ false,
                /* epoch= */ 0,
                Availability.ACTIVE);
    }

    /** Returns the id of the node's cluster, which is blank until a leader has listed the node. */
    public String clusterId() {
        return cluster.map(ClusterFacts::id).orElse("");
    }

    /** Returns this record updated from a poll of Docker. Without a leader, only a new node id changes the record. */
    public OwnNode update(SwarmSnapshot snapshot, long currentEpoch) {
        if (snapshot.self().isEmpty() || snapshot.cluster().isEmpty()) {
            boolean hasNewId =
                    !snapshot.nodeId().isEmpty() && !snapshot.nodeId().equals(id);
            return hasNewId ? unlisted(snapshot.nodeId(), snapshot.nodeAddress()) : this;
        }
        SwarmNode self = snapshot.self().orElseThrow();
        return new OwnNode(
                self.id(),
                snapshot.cluster(),
                snapshot.nodeAddress(),
                self.raftEndpoint().map(Endpoint::port).orElse(port),
                self.isManagerByRole(),
                currentEpoch,
                self.availability());
    }

    public OwnNode asWorker() {
        return new OwnNode(id, cluster, address, port, /* manager= */ false, epoch, availability);
    }
}
