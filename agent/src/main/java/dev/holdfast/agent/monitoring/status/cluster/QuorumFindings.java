package dev.holdfast.agent.monitoring.status.cluster;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.host.PlanReport;
import dev.holdfast.agent.monitoring.status.host.ServicesReport;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Creates the cluster's findings about a missing leader, and about what Holdfast will do about it. One host can only
 * observe that its own Docker has no leader, so that finding in its report serves as evidence here, and is not passed
 * on. The findings promise only what the responsible manager has planned.
 *
 * <p>The <em>responsible</em> manager is the one that decides whether to force a new cluster: the MASTER, or the
 * manager to which the MASTER has delegated the recovery.
 */
final class QuorumFindings {

    private QuorumFindings() {}

    /** Returns one finding for the whole Swarm, or one for each host that has lost contact with an existing leader. */
    static List<Finding> findMissingLeader(Presence presence) {
        List<Host> leaderless = presence.hosts().stream()
                .filter(host -> findObservation(host).isPresent())
                .toList();
        Optional<Host> hostWithLeader = presence.findHostWithLeader();
        if (hostWithLeader.isPresent()) {
            return leaderless.stream()
                    .map(host -> observedBy(host, host.name())
                            .with("hostWithLeader", hostWithLeader.get().name()))
                    .toList();
        }
        if (presence.isIsolated()) {
            return leaderless.stream()
                    .limit(1)
                    .map(host -> observedBy(host, Finding.SWARM)
                            .with("isolated", true)
                            .failingOn(List.of(host.name())))
                    .toList();
        }
        return explainLostQuorum(leaderless, presence)
                .map(finding -> finding.failingOn(findManagerHosts(presence)))
                .stream()
                .toList();
    }

    /** Returns the finding in the host's report that says that its Docker has no leader. */
    private static Optional<Finding> findObservation(Host host) {
        if (host.agent().reportsDifferentSwarm()) {
            return Optional.empty();
        }
        return host.status().stream()
                .flatMap(report -> report.problems().stream())
                .filter(QuorumFindings::isEvidence)
                .findFirst();
    }

    /** Returns whether a finding in a host's report is only an input for {@link #findMissingLeader}. */
    static boolean isEvidence(Finding reported) {
        return reported.code() == FindingCode.SWARM_NO_LEADER;
    }

    private static Finding noLeader(String subject) {
        return Finding.of(FindingCode.SWARM_NO_LEADER, subject);
    }

    private static Finding observedBy(Host host, String subject) {
        boolean undecided =
                findObservation(host).orElseThrow().value("undecided").isPresent();
        return host.attribute(noLeader(subject).with("undecided", undecided));
    }

    /** The quorum is also lost if no Docker daemon is left to say so. */
    private static Optional<Finding> explainLostQuorum(List<Host> leaderless, Presence presence) {
        if (!leaderless.isEmpty()) {
            return Optional.of(withOutlook(observedBy(leaderless.getFirst(), Finding.SWARM), presence));
        }
        if (presence.areAllManagersDown()) {
            return Optional.of(noLeader(Finding.SWARM).with("noManagers", true));
        }
        if (presence.survivingManagers().isEmpty() && hasTooFewDaemons(presence)) {
            return Optional.of(
                    noLeader(Finding.SWARM).with("tooFewManagers", true).with("hostsLost", true));
        }
        return Optional.empty();
    }

    /** Returns why the responsible manager refuses to recover the lost quorum, if it does. */
    static Optional<Finding> findObstacle(Presence presence) {
        if (presence.isIsolated() || presence.hasLeader()) {
            return Optional.empty();
        }
        return presence.findResponsibleHost()
                .filter(QuorumFindings::reportsObstacle)
                .map(QuorumFindings::explainObstacle);
    }

    private static Finding explainObstacle(Host responsible) {
        PlanReport plan = planOf(responsible);
        FindingCode code =
                plan.hasReason(Reason.FENCE_CHECK_FAILED) ? FindingCode.FENCE_CHECK_FAILED : FindingCode.REPAIR_BLOCKED;
        return withAdvice(Finding.of(code, Rules.FORCE.label()), responsible)
                .with("recovery", true)
                .with("explanation", plan.explanation());
    }

    /** Adds what Holdfast is going to do about a Swarm without a leader, and where the operator can intervene. */
    private static Finding withOutlook(Finding noLeader, Presence presence) {
        Optional<Host> responsible = presence.findResponsibleHost();
        Finding finding = noLeader.with(
                        "hostsLost", presence.hosts().stream().anyMatch(Host::isLost) || presence.isMajorityMissing())
                .with(
                        "degradedServices",
                        responsible.map(QuorumFindings::findDegradedServices).orElse(List.of()));
        finding = withDepartures(finding, presence);
        Optional<Host> manualHost = presence.findHostAwaitingOperator();
        if (manualHost.isPresent()) {
            return finding.with("manualPolicyOn", manualHost.get().name())
                    .with(Finding.REASON, Reason.POLICY_MANUAL.label())
                    .with(Finding.RUN_ON, chooseHostToForce(presence).name());
        }
        if (responsible.isEmpty()) {
            return finding;
        }
        Finding planned = withPlan(finding, responsible.get(), presence.now());
        // An obstacle gets a finding of its own from findObstacle(), which carries the remedy.
        return reportsObstacle(responsible.get()) ? planned : withAdvice(planned, responsible.get());
    }

    /** Names the managers that have left the Swarm, and says whether the others are too few to ever elect a leader. */
    private static Finding withDepartures(Finding noLeader, Presence presence) {
        if (presence.survivingManagers().isEmpty()) {
            return noLeader;
        }
        Host survivor = chooseHostToForce(presence);
        List<Manager> managers = survivor.swarm().orElseThrow().membership().managers();
        List<Host> departed = presence.hostsWhere(host ->
                host.hasLeftSwarm() && managers.stream().map(Manager::id).anyMatch(host::hasNode));
        if (departed.isEmpty()) {
            return noLeader;
        }
        return noLeader.with("leftHosts", departed.stream().map(Host::name).toList())
                .with("hostsLost", true)
                .with("cannotElect", !new Quorum(managers.size(), managers.size() - departed.size()).hasMajority())
                .with("survivor", survivor.name());
    }

    /** Returns the hosts whose failure can cost the Swarm its leader, or all hosts if the managers are unknown. */
    private static List<String> findManagerHosts(Presence presence) {
        List<Manager> managers = presence.views()
                .flatMap(swarm -> swarm.membership().managers().stream())
                .toList();
        return presence.hosts().stream()
                .filter(host ->
                        managers.isEmpty() || managers.stream().map(Manager::id).anyMatch(host::hasNode))
                .map(Host::name)
                .toList();
    }

    /**
     * Returns whether the agents' reports show a lost quorum that no Docker daemon may be left to report. That does not
     * apply to the restart of a Swarm's only manager, which is also a step of every recovery.
     */
    private static boolean hasTooFewDaemons(Presence presence) {
        return presence.isMajorityMissing()
                && presence.hosts().stream().anyMatch(host -> host.agent().cannotVote())
                && presence.views()
                        .filter(swarm -> !swarm.is(SwarmState.WORKER))
                        .noneMatch(swarm -> swarm.membership().managers().size() == 1);
    }

    /**
     * Returns the surviving manager with the newest Raft state, because a forced recovery discards whatever its host
     * has missed. Managers with the same state version can still have logs of different lengths. A host that knows that
     * it is behind reports {@link Reason#BETTER_CANDIDATE}, which breaks the tie.
     */
    private static Host chooseHostToForce(Presence presence) {
        Comparator<SwarmReport> bySuitability = Comparator.comparing(
                        (SwarmReport swarm) -> swarm.membership().stateVersion())
                .thenComparing(swarm -> !swarm.forcePlan().hasReason(Reason.BETTER_CANDIDATE))
                .thenComparing(SwarmReport::isResponsible);
        return presence.survivingManagers().stream()
                .max(Comparator.comparing((Host host) -> host.swarm().orElseThrow(), bySuitability)
                        .thenComparing(Host::name, Comparator.reverseOrder()))
                .orElseThrow();
    }

    private static boolean reportsObstacle(Host responsible) {
        return responsible.swarm().orElseThrow().reportsObstacle();
    }

    private static PlanReport planOf(Host responsible) {
        return responsible.swarm().orElseThrow().forcePlan();
    }

    private static Finding withAdvice(Finding finding, Host responsible) {
        return finding.with(Finding.RUN_ON, responsible.name())
                .with(
                        Finding.REASON,
                        responsible
                                .swarm()
                                .flatMap(SwarmReport::reasonForAdvice)
                                .map(Reason::label));
    }

    /**
     * Names the services that have lost replicas while Holdfast waits for the missing managers. The operator may want
     * to skip the wait for their sake, although every service is still running.
     */
    private static List<String> findDegradedServices(Host responsible) {
        if (!waitsForHosts(planOf(responsible))) {
            return List.of();
        }
        return responsible
                .swarm()
                .flatMap(SwarmReport::services)
                .map(ServicesReport::degraded)
                .orElse(List.of());
    }

    private static Finding withPlan(Finding finding, Host responsible, Instant now) {
        SwarmReport swarm = responsible.swarm().orElseThrow();
        if (!swarm.policy().repairsAutomatically()) {
            return finding.with("observing", true);
        }
        PlanReport plan = swarm.forcePlan();
        if (plan.runs(Action.FORCE)) {
            return finding.with("forcingHost", responsible.name());
        }
        Optional<Instant> deadline = plan.isWait() && !swarm.isUndecided() ? plan.waitingUntil() : Optional.empty();
        Optional<String> wait = deadline.map(until -> TextFormat.roughDuration(
                now.until(until).toSeconds() - responsible.agent().clockSkewSeconds() + 1));
        return waitsForHosts(plan)
                ? finding.with("waitForManagers", wait)
                : finding.with("otherWait", wait)
                        .with("waitReason", plan.reason().map(Reason::text).orElse(plan.explanation()));
    }

    private static boolean waitsForHosts(PlanReport plan) {
        return plan.hasReason(Reason.SERVICES_STILL_RUNNING) || plan.hasReason(Reason.PLANNED_OUTAGE);
    }
}
