package dev.holdfast.swarm.core.cluster;

import org.jspecify.annotations.Nullable;

/**
 * This node, as a leader last listed it. The engine of a manager that has dropped out forgets its role, and often its id.
 *
 * @param cluster null if no leader has listed it
 * @param address by which the Swarm knows it
 * @param port of raft
 * @param epoch of its copy at that time
 */
public record OwnNode(
        String id,
        @Nullable ClusterFacts cluster,
        String address,
        int port,
        boolean manager,
        long epoch,
        String availability) {
    public static final OwnNode NONE = unlisted("", "");

    private static OwnNode unlisted(String id, String address) {
        return new OwnNode(id, null, address, Endpoint.SWARM_PORT, false, 0, "active");
    }

    /** {@return the id of its cluster; empty if that is not known} */
    public String clusterId() {
        return cluster == null ? "" : cluster.id();
    }

    /** {@return what is known after a poll} */
    public OwnNode after(SwarmSnapshot seen, long epochNow) {
        SwarmNode self = seen.self().orElse(null);
        if (self == null || seen.cluster() == null) {
            return seen.nodeId().isEmpty() || seen.nodeId().equals(id)
                    ? this
                    : unlisted(seen.nodeId(), seen.nodeAddress());
        }
        Endpoint raft = self.manager() == null ? null : self.manager().endpoint();
        return new OwnNode(
                self.id(),
                seen.cluster(),
                seen.nodeAddress(),
                raft == null ? port : raft.port(),
                self.isManagerByRole(),
                epochNow,
                self.availability());
    }

    public OwnNode asWorker() {
        return new OwnNode(id, cluster, address, port, false, epoch, availability);
    }
}
