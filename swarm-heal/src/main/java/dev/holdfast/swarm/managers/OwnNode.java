package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.Endpoint;
import dev.holdfast.swarm.SwarmCa;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What this agent remembers of its own node, in {@code own-node.json}: the engine of a manager that dropped out forgets
 * its role, and a host that was in a Swarm before is not fresh.
 *
 * @param everInSwarm whether the engine was ever seen in a Swarm
 * @param clusterId the cluster it was last seen in with a leader, empty if none
 * @param nodeId its id there, empty if none
 * @param address the address the Swarm knew it by, empty if none
 * @param port its raft port, 1 to 65535
 * @param manager whether it was a manager, as a leader last reported
 * @param epoch how new the copy was that it took part in, see {@link dev.holdfast.swarm.peer.StateVersion#epoch()}
 * @param trustRoot the certificate of the cluster's CA, PEM; null if it is not known, as in a file that an older agent
 *     wrote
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

    /** Rejects a file with missing fields. */
    OwnNode {
        Objects.requireNonNull(clusterId);
        Objects.requireNonNull(nodeId);
        Objects.requireNonNull(address);
    }

    /** {@return the cluster's CA, or null if unknown} */
    @Nullable
    SwarmCa authority() {
        return trustRoot == null ? null : new SwarmCa(clusterId, trustRoot);
    }

    OwnNode asWorker() {
        return new OwnNode(everInSwarm, clusterId, nodeId, address, port, false, epoch, trustRoot);
    }
}
