package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.monitoring.history.AlertHistory;
import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.agent.monitoring.status.HostReport;
import dev.holdfast.agent.monitoring.status.SwarmReport;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.FindingCode;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * This host's view of the cluster, with the queries that {@link AlertPolicy} and {@link MessageComposer} need in order
 * to time and to word an alert.
 */
record ClusterView(ClusterReport report) {
    /** Returns the name of this host, which is the first in every report. */
    String self() {
        return report.agents().getFirst().name();
    }

    List<String> lostHosts() {
        return report.lostHosts();
    }

    /** Returns the reports of the responding hosts, including this host, sorted by name. */
    List<HostReport> respondingHosts() {
        return report.agents().stream()
                .flatMap(agent -> agent.status().stream())
                .sorted(Comparator.comparing(HostReport::node))
                .toList();
    }

    /** Returns whether at least half of the hosts are lost, so that the fault may well be on this side. */
    boolean isMinority() {
        return lostHosts().size() >= respondingHosts().size();
    }

    boolean isCutOff() {
        return !lostHosts().isEmpty() && ClusterReport.isCutOff(report.agents());
    }

    Stream<SwarmReport> swarmReports() {
        return report.agents().stream().flatMap(agent -> agent.swarm().stream());
    }

    /** Returns the report of the host that decides whether to heal. Empty unless the Swarm has no leader. */
    Optional<SwarmReport> findHealerReport() {
        if (swarmReports().anyMatch(swarm -> swarm.is(SwarmState.HAS_LEADER))) {
            return Optional.empty();
        }
        return swarmReports()
                .filter(swarm -> swarm.isResponsible() && swarm.is(SwarmState.NO_LEADER))
                .findFirst();
    }

    /**
     * Returns whether Holdfast has just restored the Swarm without the lost hosts: it has recently run a force, and the
     * Swarm has a leader and a working network again.
     */
    boolean isRepaired(AlertHistory history) {
        return history.recentlyForced() && !lostHosts().isEmpty() && hasWorkingSwarm();
    }

    /** Returns whether the Swarm works with all hosts. A force that is reported only now is then long over. */
    boolean isFullyRecovered() {
        return lostHosts().isEmpty() && hasWorkingSwarm();
    }

    private boolean hasWorkingSwarm() {
        return Stream.of(
                        FindingCode.SWARM_NO_LEADER,
                        FindingCode.REPAIR_RUNNING,
                        FindingCode.TWO_LEADERS,
                        FindingCode.DOCKER_DOWN,
                        FindingCode.NETWORK_BROKEN)
                .noneMatch(this::hasFinding);
    }

    boolean hasFinding(FindingCode code) {
        return report.findings().anyMatch(finding -> finding.code() == code);
    }

    /** Returns whether the Swarm has no leader, and Holdfast is not about to change that. */
    boolean isHealWithheld() {
        return findHealerReport().filter(swarm -> !swarm.isAboutToForce()).isPresent();
    }

    boolean areAllHostsInService() {
        return report.agents().stream().allMatch(agent -> agent.isResponding() && !agent.isInMaintenance());
    }

    /** Returns whether a host is away for a reboot or an upgrade. */
    boolean hasPlannedAbsence() {
        return report.findings()
                .anyMatch(finding -> finding.code() == FindingCode.HOST_UNREACHABLE && !finding.isProblem());
    }

    /** Returns whether Docker has stopped, started or found a leader on some host within the given time. */
    boolean hasDockerChangedWithin(Duration time) {
        return swarmReports()
                .flatMap(swarm -> swarm.lastPoll().since().stream())
                .anyMatch(since -> report.at().isBefore(since.plus(time)));
    }
}
