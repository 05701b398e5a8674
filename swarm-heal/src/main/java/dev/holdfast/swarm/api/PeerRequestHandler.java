package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;

/**
 * Handles requests from other agents. Implementations must be thread-safe, and may block for at most two
 * seconds.
 */
@FunctionalInterface
public interface PeerRequestHandler {

    /**
     * Handles one request and returns the reply.
     *
     * @param from the authenticated name of the calling agent
     */
    PeerReply handle(String from, PeerRequest request);
}
