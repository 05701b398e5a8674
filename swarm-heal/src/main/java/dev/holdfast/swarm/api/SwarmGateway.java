package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DockerReplies;
import dev.holdfast.swarm.core.cluster.ForceRequest;
import dev.holdfast.swarm.core.cluster.LogPosition;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The Docker operations with which the agent detects a lost quorum and forces a new cluster. Methods may block.
 * Requests to Docker time out, but access to the files in Docker's data root can hang as long as the disk does.
 */
public interface SwarmGateway {

    /** Polls the Swarm state once. Failures are part of the result and are never thrown. */
    DockerReplies observe();

    /**
     * Runs {@code docker swarm init --force-new-cluster}. This node becomes the only manager of its cluster, and
     * keeps the services, secrets and nodes.
     *
     * <p>Docker can report an error although it has formed the new cluster, because {@code Cluster.Init} in Moby
     * updates the cluster's settings as a last step. Callers must therefore poll the state afterward.
     */
    @Mutating
    ApiReply<String> forceNewCluster(ForceRequest request);

    /**
     * Tests, without changing anything, whether a socket proxy or an authorization plugin blocks changes to the Swarm,
     * and so would block {@link #forceNewCluster}. Returns the HTTP status and error message of the rejection, if any.
     */
    Optional<String> findSwarmWriteRejection();

    /** Returns Docker's data root directory, or empty until a poll has reported it. */
    Optional<String> dataRoot();

    /** Returns the path at which this process finds the Swarm's state in Docker's data root, if it can see it. */
    Optional<Path> swarmDirectory();

    /**
     * Reads the position of the last entry in the Raft log on disk. Returns empty if no entry is readable.
     *
     * @param savedDataRoot where to look until Docker has responded, which after a boot can take as long as an election
     */
    Optional<LogPosition> readLogEnd(String savedDataRoot);

    /** Reads from disk whether the node's key is encrypted, as it is with autolock. Returns empty if it is unreadable. */
    Optional<Boolean> isKeyEncrypted();

    /**
     * Returns whether the last poll reported {@code live-restore}, which prevents Docker from starting a Swarm node.
     */
    boolean hasLiveRestore();
}
