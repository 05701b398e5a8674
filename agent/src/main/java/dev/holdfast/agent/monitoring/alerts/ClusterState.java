package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.HostReport;
import dev.holdfast.agent.monitoring.status.SwarmReport;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * This host's view of the cluster, with the queries that {@link AlertPolicy} and {@link Summary} need in order
 * to time and to word an alert.
 *
 * @param linkDown whether all interfaces that VRRP uses on this host are down
 */
record ClusterState(ClusterReport report, boolean linkDown) {
    String self() {
        return report.agents().getFirst().name();
    }

    /** Returns the sorted names of the cluster members that unexpectedly do not respond. */
    List<String> lostHosts() {
        return report.findings()
                .filter(finding -> finding.code() == Code.HOST_SILENT)
                .map(Finding::subject)
                .sorted()
                .toList();
    }

    /** Returns the reports of the responding hosts, including this host, sorted by name. */
    List<HostReport> answering() {
        return report.agents().stream()
                .flatMap(agent -> Stream.ofNullable(agent.status()))
                .sorted(Comparator.comparing(HostReport::node))
                .toList();
    }

    /** Returns whether at least half of the hosts are lost, so that the fault may well be on this side. */
    boolean isMinority() {
        return lostHosts().size() >= answering().size();
    }

    /**
     * Returns whether this host has evidence that it is itself disconnected: it is in the minority, and its link is
     * down or no witness (a reference host such as the gateway) responds.
     */
    boolean isCutOff() {
        List<SwarmReport.Asked> witnesses =
                swarms().flatMap(swarm -> swarm.witnesses().stream()).toList();
        boolean witnessesUnreachable =
                !witnesses.isEmpty() && witnesses.stream().noneMatch(SwarmReport.Asked::answers);
        return isMinority() && (linkDown || witnessesUnreachable);
    }

    Stream<SwarmReport> swarms() {
        return report.agents().stream().flatMap(agent -> agent.swarm().stream());
    }

    /** Returns the report of the VRRP MASTER, which decides whether to heal. Empty unless the Swarm has no leader. */
    Optional<SwarmReport> healer() {
        if (swarms().anyMatch(swarm -> swarm.state() == SwarmState.HAS_LEADER)) {
            return Optional.empty();
        }
        return swarms().filter(swarm -> swarm.master() && swarm.state() == SwarmState.NO_LEADER)
                .findFirst();
    }

    /**
     * Returns whether a recently forced new cluster has a leader and a working network, while hosts are still lost.
     */
    boolean isRepaired(AlertHistory history) {
        return history.forced()
                && !lostHosts().isEmpty()
                && Stream.of(Code.SWARM_NO_LEADER, Code.TWO_LEADERS, Code.DOCKER_DOWN, Code.NETWORK_BROKEN)
                        .noneMatch(this::has);
    }

    boolean has(Code code) {
        return report.findings().anyMatch(finding -> finding.code() == code);
    }

    /** Returns whether the Swarm has no leader, and Holdfast is not about to change that. */
    boolean isHealWithheld() {
        return healer().filter(swarm -> !swarm.isAboutToForce()).isPresent();
    }

    /** Returns whether the lost hosts cost the Swarm its quorum. Docker itself takes up to 45 s to notice that. */
    boolean lacksQuorum() {
        List<String> lost = lostHosts();
        List<ClusterReport.Agent> lostAgents = report.agents().stream()
                .filter(agent -> lost.contains(agent.name()))
                .toList();
        return swarms().map(SwarmReport::managers).anyMatch(managers -> {
            long remaining = managers.stream()
                    .filter(manager -> lostAgents.stream().noneMatch(agent -> agent.runs(manager)))
                    .count();
            return remaining > 0 && !new Quorum(managers.size(), (int) remaining).holds();
        });
    }
}
