package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.monitoring.status.cluster.Presence;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.recovery.Recovery.Phase;
import dev.holdfast.swarm.core.recovery.RecoveryProgress;
import java.time.Instant;
import java.util.Optional;

/** Reads from the hosts' reports how far a quorum recovery has come. */
final class RecoveryOutlook {

    private RecoveryOutlook() {}

    /** Returns whether the quorum may be lost, and it is not known yet whether Holdfast will force a new cluster. */
    static boolean isUndecided(Presence presence) {
        boolean hasDecided = presence.findResponsibleManager()
                .flatMap(manager -> manager.swarm())
                .filter(swarm -> !swarm.isUndecided())
                .isPresent();
        return !presence.down().isEmpty()
                && presence.isMajorityMissing()
                && !hasDecided
                && presence.findHostAwaitingOperator().isEmpty();
    }

    /**
     * Returns the host that has decided to force a new cluster, as long as its final check may still cancel that. No
     * notification waits for the outcome, because an agent in a container stops with Docker right afterward.
     */
    static Optional<String> findHostAboutToForce(Presence presence) {
        for (HostReport host : presence.reports().toList()) {
            if (host.swarm().isEmpty()) {
                continue;
            }
            SwarmReport swarm = host.swarm().get();
            if (swarm.forcePlan().plan().equals(Action.FORCE.label()) || isIn(Phase.FORCE, swarm)) {
                return Optional.of(host.node());
            }
        }
        return Optional.empty();
    }

    /** Returns when the host forced a new cluster, if it has recently completed that recovery. */
    static Optional<Instant> findCompletedForce(HostReport host) {
        return host.swarm()
                .filter(swarm -> isIn(Phase.DONE, swarm))
                .flatMap(SwarmReport::lastForce)
                .map(SwarmReport.LastForce::at);
    }

    private static boolean isIn(Phase phase, SwarmReport swarm) {
        return swarm.recovery().stream()
                .anyMatch(progress -> progress.phase() == phase && progress.state() == RecoveryProgress.State.NORMAL);
    }
}
