package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import java.util.List;
import java.util.Optional;

/**
 * Refuses a forced recovery if the managers that may only be hidden from this host could complete a quorum, or
 * if one of them may have recovered the Swarm already.
 *
 * <p>A manager counts as hidden if its host responds but its Raft port is blocked. That points to a firewall,
 * perhaps on this host, because a stopped Docker daemon would refuse the connection. A route that bypasses the
 * Swarm's interface can hide a manager too.
 */
final class NoManagerHidden implements OverridableCondition {

    @Override
    public String description() {
        return "There is no sign that a firewall or a wrong route is hiding a quorum of managers.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        // The last leader and the local Docker daemon may list different managers, so check both lists.
        for (List<Manager> otherManagers : world.membership().views()) {
            List<Manager> hidden = otherManagers.stream()
                    .filter(manager -> ManagerProbes.isHidden(manager, world))
                    .toList();
            Quorum possiblyAlive = Quorum.of(
                    otherManagers,
                    manager -> hidden.contains(manager)
                            || ManagerProbes.livenessOf(manager, world) != ManagerProbes.Liveness.SILENT);
            Quorum includingThisNode = possiblyAlive.withExtraMember(/* voting= */ true);
            // A manager that has forced a new cluster hides its port with its quarantine. Only its agent could deny
            // that.
            boolean mayHaveForced = hidden.stream()
                    .anyMatch(manager -> world.peerReports(SwarmSnapshot.MAX_AGE).stream()
                            .noneMatch(report -> report.isFromNode(manager.id())));
            if (mayHaveForced || (!hidden.isEmpty() && includingThisNode.hasMajority())) {
                return Optional.of(new Plan.Refuse(Reason.MANAGER_MAY_BE_BLOCKED, Manager.displayNames(hidden)));
            }
        }
        return Optional.empty();
    }
}
