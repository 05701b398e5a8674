package dev.holdfast.agent.monitoring.status;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.ClusterReport.Agent;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Works out, for {@link ClusterFindings}, what Holdfast will do about a Swarm without a leader. The findings promise
 * only what the responsible manager has planned.
 *
 * <p>The <em>responsible</em> manager is the one that decides whether to force a new cluster: the MASTER, or the
 * manager to which the MASTER has delegated the recovery.
 */
final class QuorumFindings {

    private QuorumFindings() {}

    /**
     * Completes one host's finding that it has no leader with what the other hosts know, or drops it if it is expected.
     * Returns any other finding unchanged.
     */
    static Optional<Finding> complete(Finding finding, Presence presence) {
        if (finding.code() != FindingCode.SWARM_NO_LEADER) {
            return Optional.of(finding);
        }
        String host = finding.host().orElse("");
        Optional<Agent> hostWithLeader = presence.findHostWithLeader();
        if (hostWithLeader.isPresent()) {
            // Only this one host has lost contact with the leader, which is expected in maintenance mode.
            return Optional.of(finding.withSubject(host)
                            .with("hostWithLeader", hostWithLeader.get().name()))
                    .filter(_ -> presence.reports()
                            .noneMatch(report ->
                                    report.maintenance() && report.node().equals(host)));
        }
        Finding ofSwarm = finding.withSubject(Finding.SWARM);
        return Optional.of(
                presence.isIsolated()
                        ? ofSwarm.with("isolated", true).failingOn(List.of(host))
                        : withOutlook(ofSwarm, presence).failingOn(findManagerHosts(presence)));
    }

    /** Adds what Holdfast is going to do about a Swarm without a leader, and where the operator can intervene. */
    private static Finding withOutlook(Finding noLeader, Presence presence) {
        Optional<Agent> responsible = presence.findResponsibleManager();
        Finding finding = noLeader.with("hostsLost", !presence.lost().isEmpty() || presence.isMajorityMissing())
                .with(
                        "degradedServices",
                        responsible.map(QuorumFindings::findDegradedServices).orElse(List.of()));
        Optional<Agent> manualHost = presence.findHostAwaitingOperator();
        if (manualHost.isPresent()) {
            return finding.with("manualPolicyOn", manualHost.get().name())
                    .with(Finding.REASON, Reason.POLICY_MANUAL.label())
                    .with(Finding.RUN_ON, chooseHostToForce(presence).name());
        }
        if (responsible.isEmpty()) {
            return finding;
        }
        Finding planned = withPlan(finding, responsible.get(), presence.now());
        // An obstacle gets a finding of its own from of(), which carries the remedy.
        return reportsObstacle(responsible.get()) ? planned : withAdvice(planned, responsible.get());
    }

    /** Returns the hosts whose failure can cost the Swarm its leader, or all hosts if the managers are unknown. */
    private static List<String> findManagerHosts(Presence presence) {
        List<Manager> managers = presence.views()
                .flatMap(swarm -> swarm.membership().managers().stream())
                .toList();
        return presence.agents().stream()
                .filter(agent -> managers.isEmpty() || managers.stream().anyMatch(agent::hostsManager))
                .map(Agent::name)
                .toList();
    }

    /** Returns the findings for a Swarm that Holdfast cannot repair, or refuses to. */
    static List<Finding> of(Presence presence) {
        if (presence.isIsolated() || presence.hasLeader()) {
            return List.of();
        }
        if (presence.areAllManagersDown()) {
            return List.of(Finding.of(FindingCode.SWARM_NO_LEADER, Finding.SWARM)
                    .with("noManagers", true)
                    .failingOn(findManagerHosts(presence)));
        }
        if (presence.survivingManagers().findAny().isEmpty() && hasTooFewDaemons(presence)) {
            return List.of(Finding.of(FindingCode.SWARM_NO_LEADER, Finding.SWARM)
                    .with("tooFewManagers", true)
                    .with("hostsLost", true)
                    .failingOn(findManagerHosts(presence)));
        }
        return presence.findResponsibleManager().stream()
                .filter(QuorumFindings::reportsObstacle)
                .map(responsible -> {
                    PlanReport plan = planOf(responsible);
                    FindingCode code = plan.hasReason(Reason.FENCE_CHECK_FAILED)
                            ? FindingCode.FENCE_CHECK_FAILED
                            : FindingCode.REPAIR_BLOCKED;
                    return withAdvice(Finding.of(code, Rules.FORCE.label()), responsible)
                            .with("recovery", true)
                            .with("explanation", plan.explanation());
                })
                .toList();
    }

    /**
     * Returns whether the agents' reports show a lost quorum that no Docker daemon may be left to report. That does not
     * apply to the restart of a Swarm's only manager, which is also a step of every recovery.
     */
    private static boolean hasTooFewDaemons(Presence presence) {
        return presence.isMajorityMissing()
                && presence.agents().stream().anyMatch(Agent::cannotVote)
                && presence.views()
                        .filter(swarm -> !swarm.is(SwarmState.WORKER))
                        .noneMatch(swarm -> swarm.membership().managers().size() == 1);
    }

    /**
     * Returns the surviving manager with the newest Raft state, because a forced recovery discards whatever its host
     * has missed. Managers with the same state version can still have logs of different lengths. A host that knows that
     * it is behind reports {@link Reason#BETTER_CANDIDATE}, which breaks the tie.
     */
    private static Agent chooseHostToForce(Presence presence) {
        Comparator<SwarmReport> bySuitability = Comparator.comparing(
                        (SwarmReport swarm) -> swarm.membership().stateVersion())
                .thenComparing(swarm -> !swarm.forcePlan().hasReason(Reason.BETTER_CANDIDATE))
                .thenComparing(SwarmReport::isResponsible);
        return presence.survivingManagers()
                .max(Comparator.comparing((Agent agent) -> agent.swarm().orElseThrow(), bySuitability)
                        .thenComparing(Agent::name, Comparator.reverseOrder()))
                .orElseThrow();
    }

    private static boolean reportsObstacle(Agent responsible) {
        return responsible.swarm().orElseThrow().reportsObstacle();
    }

    private static PlanReport planOf(Agent responsible) {
        return responsible.swarm().orElseThrow().forcePlan();
    }

    private static Finding withAdvice(Finding finding, Agent responsible) {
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
    private static List<String> findDegradedServices(Agent responsible) {
        return responsible
                .swarm()
                .flatMap(SwarmReport::services)
                .filter(_ -> waitsForHosts(planOf(responsible)))
                .map(ServicesReport::degraded)
                .orElse(List.of());
    }

    private static Finding withPlan(Finding finding, Agent responsible, Instant now) {
        SwarmReport swarm = responsible.swarm().orElseThrow();
        if (!swarm.policy().repairsAutomatically()) {
            return finding.with("observing", true);
        }
        PlanReport plan = swarm.forcePlan();
        if (plan.runs(Action.FORCE)) {
            return finding.with("forcingHost", responsible.name());
        }
        Optional<String> wait = plan.waitingUntil()
                .filter(_ -> plan.isWait() && !swarm.isUndecided())
                .map(until ->
                        TextFormat.roughDuration(now.until(until).toSeconds() - responsible.clockSkewSeconds() + 1));
        return waitsForHosts(plan)
                ? finding.with("waitForManagers", wait)
                : finding.with("otherWait", wait)
                        .with("waitReason", plan.reason().map(Reason::text).orElse(plan.explanation()));
    }

    private static boolean waitsForHosts(PlanReport plan) {
        return plan.hasReason(Reason.SERVICES_STILL_RUNNING) || plan.hasReason(Reason.PLANNED_OUTAGE);
    }
}
