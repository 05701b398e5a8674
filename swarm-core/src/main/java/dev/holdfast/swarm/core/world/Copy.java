package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.StateVersion;

/**
 * This node's copy of the cluster.
 *
 * @param nodeId the node that has it, or had it last; empty if there is none
 * @param clusterId empty if not known
 */
public record Copy(String nodeId, String clusterId, StateVersion version) {

    static final Copy NONE = new Copy("", "", StateVersion.NONE);

    Copy after(SwarmSnapshot seen) {
        // TEMPORARY: without epochs.
        return seen.nodeId().isEmpty()
                ? this
                : new Copy(
                        seen.nodeId(),
                        seen.cluster() == null ? clusterId : seen.cluster().id(),
                        version);
    }
}
