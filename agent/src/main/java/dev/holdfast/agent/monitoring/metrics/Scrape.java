package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.status.host.AgentSnapshot;
import java.util.List;
import java.util.Optional;

/**
 * The data from which {@link AgentMetrics} updates all meters for one Prometheus scrape.
 *
 * @param findings the findings about this host and the cluster; empty before the first poll, or if polls fail
 * @param status the agent's status; empty if its event loop does not respond
 */
record Scrape(Optional<List<Finding>> findings, Optional<AgentSnapshot> status) {}
