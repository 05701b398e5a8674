package dev.holdfast.agent.metrics;

import dev.holdfast.agent.status.AgentStatus;
import dev.holdfast.swarm.core.finding.Finding;
import java.util.List;
import java.util.Optional;

/**
 * What one scrape reads.
 *
 * @param betweenHosts the problems between hosts; empty if they are not known
 * @param status empty if the agent does not answer
 */
record Scrape(Optional<List<Finding>> betweenHosts, Optional<AgentStatus> status) {
    long up() {
        return status.isPresent() ? 1 : 0;
    }
}
