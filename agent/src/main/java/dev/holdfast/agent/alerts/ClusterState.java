package dev.holdfast.agent.alerts;

import dev.holdfast.agent.history.AlertHistory;
import dev.holdfast.agent.status.ClusterReport;
import dev.holdfast.agent.status.HostReport;
import dev.holdfast.agent.status.SwarmReport;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The cluster as one host sees it, in the terms that messages need.
 *
 * @param linkDown whether all interfaces that VRRP uses on this host are down
 */
record ClusterState(ClusterReport report, boolean linkDown) {
    String self() {
        return report.agents().getFirst().name();
    }

    /** Returns the hosts that should answer and don't. */
    List<String> lostHosts() {
        return report.findings()
                .filter(found -> found.code() == Code.HOST_SILENT)
                .map(Finding::subject)
                .sorted()
                .toList();
    }

    /** Returns the reports of the hosts that answer, including this one. */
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

    /** Returns whether this host has evidence that it is the one that has left the network. */
    boolean isCutOff() {
        List<SwarmReport.Asked> witnesses =
                swarms().flatMap(swarm -> swarm.witnesses().stream()).toList();
        return isMinority()
                && (linkDown || (!witnesses.isEmpty() && witnesses.stream().noneMatch(SwarmReport.Asked::answers)));
    }

    Stream<SwarmReport> swarms() {
        return report.agents().stream().flatMap(agent -> agent.swarm().stream());
    }

    /** Returns the view of the MASTER while the Swarm has no leader, because that host decides whether to heal. */
    Optional<SwarmReport> healer() {
        if (swarms().anyMatch(swarm -> swarm.state() == SwarmState.HAS_LEADER)) {
            return Optional.empty();
        }
        return swarms().filter(swarm -> swarm.master() && swarm.state() == SwarmState.NO_LEADER)
                .findFirst();
    }

    /** Returns whether a recent force has given the Swarm a leader and a network, while hosts are still lost. */
    boolean isRepaired(AlertHistory history) {
        return history.forced()
                && !lostHosts().isEmpty()
                && Stream.of(Code.SWARM_NO_LEADER, Code.TWO_LEADERS, Code.DOCKER_DOWN, Code.NETWORK_BROKEN)
                        .noneMatch(this::has);
    }

    boolean has(Code code) {
        return report.findings().anyMatch(found -> found.code() == code);
    }

    /** Returns whether the Swarm has no leader, and Holdfast is not about to change that. */
    boolean isHealWithheld() {
        return healer().filter(swarm -> !swarm.isAboutToForce()).isPresent();
    }

    /** Returns whether the lost hosts cost the Swarm its quorum. Docker itself takes up to 45 s to notice that. */
    boolean lacksQuorum() {
        List<String> lost = lostHosts();
        List<ClusterReport.Agent> agents = report.agents().stream()
                .filter(agent -> lost.contains(agent.name()))
                .toList();
        return swarms().map(SwarmReport::managers).anyMatch(managers -> {
            long left = managers.stream()
                    .filter(manager -> agents.stream().noneMatch(agent -> agent.runs(manager)))
                    .count();
            return left > 0 && !new Quorum(managers.size(), (int) left).holds();
        });
    }
}
