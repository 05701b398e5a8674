package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;

/** Answers other agents. Called from several threads at once; may block, but for two seconds at most. */
@FunctionalInterface
public interface PeerRequestHandler {

    /**
     * {@return the answer}
     *
     * @param from the caller's authenticated name
     */
    PeerReply answer(String from, PeerRequest request);
}
