package dev.holdfast.swarm.api;

import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.Hosts;
import java.time.Duration;
import java.util.Optional;

/** The other agents, as healing sees them. Every method may be called from any thread. */
public interface Peers {

    /** {@return who is out there} Never blocks. */
    Hosts hosts();

    /** {@return an agent's report of this moment; empty if none came in time} */
    default Optional<AgentReport> report(String agent, Duration within) {
        return Optional.empty();
    }

    /**
     * Asks one agent and waits for the answer.
     *
     * @param agent its name, as in {@link AgentReport#agent()}
     * @param within how long at most
     * @return {@link PeerReply.NoAnswer} if none came in time; throws nothing
     */
    PeerReply ask(String agent, PeerRequest request, Duration within);
}
