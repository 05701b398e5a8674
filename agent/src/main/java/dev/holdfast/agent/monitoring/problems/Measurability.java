package dev.holdfast.agent.monitoring.problems;

import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.UnreachableReason;
import dev.holdfast.agent.monitoring.status.cluster.Presence;
import dev.holdfast.agent.monitoring.status.host.ServiceList;
import dev.holdfast.swarm.core.quarantine.Situation;
import java.util.Optional;
import java.util.Set;

/** Decides whether a finding's absence from one report proves that its problem is gone. */
record Measurability(ClusterReport report) {

    /** Returns whether the report would contain the finding if it were still true. */
    boolean canMeasure(Finding finding) {
        Presence presence = report.presence();
        String subject = finding.subject();
        if (presence.isIsolated() || (finding.isAboutSwarm() && isMerging())) {
            return false;
        }
        if (finding.is(Trait.SERVICE_FAULT) && hasLostAllItsHosts(subject)) {
            return false;
        }
        boolean reporterResponds = finding.host().stream().noneMatch(this::isSilent);
        // A recovery or a merge stops tasks, and suppresses the resulting findings.
        boolean swarmIsKnown = !report.isLeaderless() && !report.lacksServiceList() && !isRepairing();
        boolean isChecked = finding.is(Trait.ABOUT_NODE)
                ? !has(FindingCode.CHECK_PENDING, subject) && !has(FindingCode.CHECK_PENDING, Finding.SWARM)
                : !isStarting(subject);
        return switch (finding.code().definition().evidence()) {
            case ANY_REPORT -> true;
            case REPORTER -> reporterResponds;
            case SWARM -> reporterResponds && swarmIsKnown && isChecked;
            case ANY_MANAGER -> (reporterResponds || presence.hasLeader()) && swarmIsKnown && isChecked;
            case LEADER -> !report.isLeaderless();
            case DOCKER -> reporterResponds && (presence.hasLeader() || !isRepairing());
            // After an hour, RESTART_PENDING replaces the finding, although Docker has still not been restarted.
            case DOCKER_RESTART -> reporterResponds && swarmIsKnown && !has(FindingCode.RESTART_PENDING, subject);
            case HOST_RETURN -> !isReturnUnconfirmed(subject);
        };
    }

    /**
     * Returns whether the finding may only have disappeared because a host has stopped responding. Conflicts, and
     * warnings about the cluster, can depend on any host's report.
     *
     * @param sources the hosts that were responding when the finding was last reported, if that is known
     */
    boolean mayBeHidden(Finding finding, Optional<Set<String>> sources) {
        if (sources.isEmpty()) {
            return Problem.isConflict(finding) && report.presence().lacksReports();
        }
        boolean dependsOnAllHosts =
                finding.isError() ? Problem.isConflict(finding) : finding.code().scope() != FindingCode.Scope.HOST;
        return dependsOnAllHosts && sources.get().stream().anyMatch(this::isSilent);
    }

    /**
     * Returns whether another host is running, but the connection between it and this host is broken. Both then act as
     * the sender, and see different problems. If each resolved the other's alerts, they would contradict each other
     * forever.
     */
    boolean isPartitionedFrom(String host) {
        Presence presence = report.presence();
        Optional<String> self = Optional.of(presence.self().name());
        if (presence.reports().anyMatch(other -> other.node().equals(host))) {
            return presence.reports()
                    .filter(other -> other.node().equals(host))
                    .flatMap(other -> other.peers().agents().stream())
                    .anyMatch(peer -> peer.name().equals(self) && peer.member() && !peer.connected());
        }
        return presence.reports()
                .flatMap(other -> other.peers().agents().stream())
                .anyMatch(peer -> peer.name().equals(Optional.of(host)) && peer.isReporting());
    }

    /** Returns whether Holdfast is recovering the Swarm, or is merging its two sides after a partition. */
    boolean isRepairing() {
        return report.has(FindingCode.RECOVERY_IN_PROGRESS) || isMerging();
    }

    boolean isStarting(String service) {
        return has(FindingCode.SERVICE_STARTING, service);
    }

    private boolean isMerging() {
        return report.presence()
                .views()
                .flatMap(swarm -> swarm.quarantine().stream())
                .anyMatch(quarantine -> quarantine.state() == Situation.Kind.MERGING);
    }

    /** Swarm reports the tasks of a lost host as running until it marks the node as down. */
    private boolean hasLostAllItsHosts(String name) {
        return report.serviceList().stream()
                .flatMap(list -> list.services().stream())
                .anyMatch(service -> service.name().equals(name) && service.state() == ServiceList.State.HOST_DOWN);
    }

    private boolean isSilent(String host) {
        return report.agents().stream()
                .anyMatch(agent -> !agent.isResponding() && agent.name().equals(host));
    }

    /**
     * Returns whether the host has delivered no report, but does not count as lost yet. That is the case while it
     * reboots, and in the first seconds after a failure, when its last heartbeat is so recent that it only seems slow.
     */
    private boolean isReturnUnconfirmed(String host) {
        return report.agents().stream()
                .filter(agent -> agent.isMember() && agent.name().equals(host))
                .anyMatch(agent -> agent.isUnreachableBecause(UnreachableReason.SLOW, UnreachableReason.EXPECTED_BACK));
    }

    private boolean has(FindingCode code, String subject) {
        return report.findings()
                .anyMatch(finding -> finding.code() == code && finding.subject().equals(subject));
    }
}
