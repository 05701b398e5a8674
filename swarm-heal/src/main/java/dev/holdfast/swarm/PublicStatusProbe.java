package dev.holdfast.swarm;

import dev.holdfast.swarm.peer.AgentReport;
import java.util.List;

/**
 * Fetches the public status of other agents over plain HTTP, on every network. The answers are not authenticated and
 * never start a force.
 */
@FunctionalInterface
public interface PublicStatusProbe {

    /**
     * {@return the reports of the agents that answered within about two seconds} Throws nothing.
     *
     * @param managers who is to be asked besides the agents that are known anyway
     */
    List<AgentReport> ask(List<Manager> managers);
}
