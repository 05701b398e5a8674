package dev.holdfast.agent.monitoring.views;

import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.status.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.HostReport;
import java.util.List;
import java.util.Optional;

/** Supplies the data that the status page shows. */
public interface StatusSource {
    /** Returns this agent's report, or empty if its event loop does not respond. */
    Optional<HostReport> localReport();

    /** Polls the other agents, which may take {@link ClusterStatusCollector#TIMEOUT}. */
    List<Agent> peerReports() throws InterruptedException;

    /** Returns the events of all hosts, oldest first. */
    List<Event> history();
}
