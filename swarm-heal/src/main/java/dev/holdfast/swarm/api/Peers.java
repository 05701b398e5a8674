package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import java.time.Duration;
import java.util.Optional;

/** Access to the other agents of the cluster. Implementations must be thread-safe. */
public interface Peers {

    /** Returns the known agents and their latest reports, without blocking. */
    KnownPeers hosts();

    /** Fetches a fresh report from an agent. The result is empty if none arrives in time. */
    Optional<Heartbeat> report(String agent, Duration timeout);

    /**
     * Sends a request to one agent and waits for the reply. This method never throws.
     *
     * @param agent the agent's name, as in {@link Heartbeat#agent()}
     * @return the reply, or {@link PeerReply.NoAnswer} if none arrives in time
     */
    PeerReply ask(String agent, PeerRequest request, Duration timeout);
}
