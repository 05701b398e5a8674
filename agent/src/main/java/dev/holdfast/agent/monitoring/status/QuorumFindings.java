package dev.holdfast.agent.monitoring.status;

import dev.holdfast.agent.monitoring.status.ClusterReport.Agent;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.finding.Advice;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Explains, for {@link ClusterFindings}, what Holdfast will do about a Swarm without a leader. The texts promise only
 * what the responsible manager has planned. That plan may come from another host and is then untrusted, so the
 * suggested commands are always taken from {@link Advice}.
 *
 * <p>The <em>responsible</em> manager is the one that decides whether to force a new cluster: the MASTER, or the
 * manager to which the MASTER has delegated the recovery.
 */
final class QuorumFindings {

    private QuorumFindings() {}

    /** Completes one host's finding that it has no leader with what the other hosts know. */
    static Finding explain(Finding noLeader, Presence presence) {
        String host = noLeader.host().orElse("");
        Optional<Agent> hostWithLeader = presence.findHostWithLeader();
        if (hostWithLeader.isPresent()) {
            return noLeader.reworded(
                    host,
                    host + " has no contact with the Swarm's leader",
                    Optional.of(hostWithLeader.get().name() + " can reach the leader."));
        }
        if (presence.isIsolated()) {
            return noLeader.reworded(Finding.SWARM, host + " has no contact with a Swarm leader", Optional.empty())
                    .failingOn(List.of(host));
        }
        // The whole Swarm has no leader. Add what Holdfast is going to do, and what the operator can do.
        Optional<Agent> responsible = presence.findResponsibleManager();
        // The original advice, to check that the managers are up and connected, is kept only if no host is lost.
        List<String> remedy = new ArrayList<>(presence.lost().isEmpty() ? noLeader.remedy() : List.of());
        Optional<Agent> manualHost = presence.findHostAwaitingOperator();
        String outlook;
        if (manualHost.isPresent()) {
            outlook = " The tasks of the lost hosts are not replaced."
                    + " Holdfast will not force a new cluster by itself, because the policy on "
                    + manualHost.get().name() + " is manual.";
            remedy.add(Advice.remedy(Reason.POLICY_MANUAL).orElseThrow() + "   # on "
                    + chooseHostToForce(presence).name());
        } else {
            outlook = responsible
                    .map(agent -> describePlan(agent, presence.now()))
                    .orElse("");
            // An obstacle gets a finding of its own from of(), which carries the remedy.
            responsible
                    .filter(agent -> !reportsObstacle(agent))
                    .flatMap(QuorumFindings::remedyOn)
                    .ifPresent(remedy::add);
        }
        String lostReplicas =
                responsible.map(QuorumFindings::describeLostReplicas).orElse("");
        return noLeader.reworded(
                        Finding.SWARM,
                        noLeader.title(),
                        noLeader.detail().map(detail -> detail + outlook + lostReplicas))
                .withRemedy(remedy)
                .failingOn(findManagerHosts(presence));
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
            return List.of(new Finding(
                            FindingCode.SWARM_NO_LEADER,
                            Finding.SWARM,
                            "No Swarm manager is reachable",
                            "Swarm cannot start or reschedule tasks until a manager returns. Holdfast cannot recover it, because workers have no copy of the Swarm state.",
                            List.of())
                    .failingOn(findManagerHosts(presence)));
        }
        return presence.findResponsibleManager().stream()
                .filter(QuorumFindings::reportsObstacle)
                .map(responsible -> new Finding(
                        planOf(responsible).hasReason(Reason.FENCE_CHECK_FAILED)
                                ? FindingCode.FENCE_CHECK_FAILED
                                : FindingCode.REPAIR_BLOCKED,
                        Rules.FORCE.label(),
                        responsible.name() + " cannot recover the Swarm automatically",
                        "Reason: " + planOf(responsible).explanation() + ".",
                        remedyOn(responsible).stream().toList()))
                .toList();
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

    private static Optional<String> remedyOn(Agent responsible) {
        return responsible.swarm().flatMap(SwarmReport::remedy).map(remedy -> remedy + "   # on " + responsible.name());
    }

    /**
     * Names the services that have lost replicas while Holdfast waits for the missing managers. The operator may want
     * to skip the wait for their sake, although every service is still running.
     */
    private static String describeLostReplicas(Agent responsible) {
        List<String> names = responsible
                .swarm()
                .flatMap(SwarmReport::services)
                .map(ServicesReport::degraded)
                .orElse(List.of());
        return names.isEmpty() || !waitsForHosts(planOf(responsible))
                ? ""
                : " " + Excerpt.join(", ", names) + (names.size() == 1 ? " has" : " have")
                        + " lost replicas, and a proxy may still send requests to them.";
    }

    private static String describePlan(Agent responsible, Instant now) {
        SwarmReport swarm = responsible.swarm().orElseThrow();
        if (!swarm.policy().repairsAutomatically()) {
            return " Holdfast will not recover it, because the policy is observe.";
        }
        PlanReport plan = swarm.forcePlan();
        if (plan.runs(Action.FORCE)) {
            return " " + responsible.name()
                    + " is now forcing a new cluster, which restarts Docker and the containers on that host.";
        }
        return plan.waitingUntil()
                .filter(_ -> plan.isWait() && !swarm.isUndecided())
                .map(until ->
                        TextFormat.roughDuration(now.until(until).toSeconds() - responsible.clockSkewSeconds() + 1))
                .map(time -> " Holdfast will wait up to " + time + " more" + describeWait(plan))
                .orElse("");
    }

    private static String describeWait(PlanReport plan) {
        return waitsForHosts(plan)
                ? " for the other managers, and then force a new cluster."
                : " before it forces a new cluster"
                        + plan.reason().map(reason -> ": " + reason.text()).orElse("") + ".";
    }

    private static boolean waitsForHosts(PlanReport plan) {
        return plan.hasReason(Reason.SERVICES_STILL_RUNNING) || plan.hasReason(Reason.PLANNED_OUTAGE);
    }
}
