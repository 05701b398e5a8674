package dev.holdfast.swarm.core.cluster;

import java.util.List;
import java.util.Optional;

/**
 * The raw responses from one poll of the Docker daemon. {@link SwarmClassifier} turns them into a
 * {@link SwarmSnapshot}.
 *
 * @param info the response to {@code GET /info}
 * @param nodes the response to {@code GET /nodes}, which succeeds only on a manager of a Swarm that has a leader
 * @param crashFault the known fault that Docker's log shows, if the daemon has crashed
 */
public record DockerReplies(
        ApiReply<SwarmInfo> info, ApiReply<List<SwarmNode>> nodes, Optional<DockerFault> crashFault) {

    public DockerReplies(ApiReply<SwarmInfo> info, ApiReply<List<SwarmNode>> nodes) {
        this(info, nodes, Optional.empty());
    }

    /**
     * The {@code Swarm} section of {@code GET /info}. The strings are as Docker sends them, and may be empty.
     *
     * @param localNodeState {@code inactive}, {@code pending}, {@code active}, {@code error} or {@code locked}
     * @param controlAvailable whether the node runs as a manager, with or without a quorum
     * @param nodeId empty if the node is in no Swarm, or if Docker has lost its node
     * @param nodeAddress the address under which the Swarm lists this node
     * @param error Docker's error message
     * @param remoteManagers the IDs and addresses of the managers that this node knows, including itself
     * @param cluster the Swarm's settings, which Docker reports only while there is a leader
     */
    public record SwarmInfo(
            String localNodeState,
            boolean controlAvailable,
            Optional<String> nodeId,
            Optional<String> nodeAddress,
            Optional<String> error,
            List<Manager> remoteManagers,
            Optional<ClusterFacts> cluster) {}
}
