package dev.holdfast.swarm;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One poll of the engine: the raw answers, not yet classified.
 *
 * @param info {@code GET /info}
 * @param nodes {@code GET /nodes}, which only a swarm with a leader answers
 */
public record EngineReplies(ApiReply<EngineInfo> info, ApiReply<List<SwarmNode>> nodes) {

    /**
     * The Swarm section of the engine's {@code GET /info}.
     *
     * @param localNodeState {@code inactive}, {@code pending}, {@code active}, {@code error} or {@code locked}
     * @param controlAvailable whether the node considers itself a manager (true also when quorum is lost)
     * @param nodeId empty if the node is in no swarm, and on a zombie
     * @param nodeAddress the address the Swarm knows this node by, empty if none
     * @param error what the engine says is wrong, empty if nothing
     * @param remoteManagers the managers this node knows, itself among them; ids and addresses only
     * @param cluster null unless the control plane answered
     */
    public record EngineInfo(
            String localNodeState,
            boolean controlAvailable,
            String nodeId,
            String nodeAddress,
            String error,
            List<Manager> remoteManagers,
            @Nullable ClusterFacts cluster) {}

    /**
     * Swarm settings that a force needs. They are saved, because the engine reports them only with a leader.
     *
     * @param id the cluster id
     * @param autolock whether managers are locked with a key: force-new-cluster fails on such a swarm and takes the node
     *     out
     * @param dataPathPort UDP port of the overlay traffic, 0 if the engine does not say; an init that does not repeat it
     *     resets it to the default
     * @param trustRoot the certificate of the swarm's CA, PEM; null if the engine does not say
     */
    public record ClusterFacts(
            String id,
            boolean autolock,
            int dataPathPort,
            @Nullable String trustRoot) {}
}
