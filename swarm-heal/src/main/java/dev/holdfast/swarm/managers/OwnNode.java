package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.Endpoint;
import dev.holdfast.swarm.SwarmCa;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What this agent remembers of its own node, in {@code own-node.json}: the engine of a manager that fell out does not know any more what it
 * was, and a host that was in a Swarm before is not fresh.
 *
 * @param everInSwarm whether the engine was ever seen in a Swarm
 * @param clusterId the cluster it was last seen in with a leader, empty if none
 * @param nodeId its id there, empty if none
 * @param address the address the Swarm knew it by, empty if none
 * @param port where it spoke raft, 1 to 65535
 * @param manager whether it was a manager, by the latest word of a leader
 * @param epoch how new the copy was that it took part in, see {@link dev.holdfast.swarm.peer.StateVersion#epoch()}
 * @param trustRoot the certificate of the cluster's CA, PEM; null if it is not known, as in a file that an older agent wrote
 */
record OwnNode(
        boolean everInSwarm,
        String clusterId,
        String nodeId,
        String address,
        int port,
        boolean manager,
        long epoch,
        @Nullable String trustRoot) {

    static final String FILE = "own-node.json";

    /** A fresh host. */
    static final OwnNode FRESH = new OwnNode(false, "", "", "", Endpoint.SWARM_PORT, false, 0, null);

    /** Refuses what a damaged file lacks. */
    OwnNode {
        Objects.requireNonNull(clusterId);
        Objects.requireNonNull(nodeId);
        Objects.requireNonNull(address);
    }

    /** {@return by what the cluster can be told from others, null if that is not known} */
    @Nullable
    SwarmCa authority() {
        return trustRoot == null ? null : new SwarmCa(clusterId, trustRoot);
    }

    /** {@return the same node, told by a leader that it is a worker by role} */
    OwnNode asWorker() {
        return new OwnNode(everInSwarm, clusterId, nodeId, address, port, false, epoch, trustRoot);
    }
}
