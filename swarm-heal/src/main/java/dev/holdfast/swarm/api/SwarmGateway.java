package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.ForceRequest;

/** The engine's Swarm API: all that healing needs. Implementations may block, but never for ever. */
public interface SwarmGateway {

    /** Polls once. Changes nothing, throws nothing: a failure is part of the observation. */
    EngineReplies observe();

    /**
     * Calls {@code init} with {@code ForceNewCluster}: this node becomes the only manager of its cluster, keeping
     * services, secrets and nodes.
     *
     * <p>The answer proves nothing: a force that succeeded can report an error.
     */
    @Changes
    ApiReply<String> forceNewCluster(ForceRequest request);

    /** {@return where the engine keeps its data; empty until the engine has reported it} */
    default String dataFolder() {
        return "";
    }

    /** {@return the free space on the engine's disk, in bytes; {@link Long#MAX_VALUE} if unknown} */
    default long freeBytes() {
        return Long.MAX_VALUE;
    }

    /** {@return raft's index of the last change that is on the engine's disk; 0 if unknown} Reads the disk. */
    long lastIndex();

    /** {@return whether the node's key is encrypted, as in a Swarm with autolock; false if unknown} Reads the disk. */
    default boolean isKeyEncrypted() {
        return false;
    }

    /** {@return whether the engine last reported {@code live-restore}, with which it can't start a node} */
    default boolean hasLiveRestore() {
        return false;
    }
}
