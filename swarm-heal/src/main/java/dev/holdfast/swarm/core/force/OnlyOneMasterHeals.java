package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import java.util.Optional;

/**
 * Ensures that only one host forces a new cluster. With several VIPs, several hosts can be VRRP MASTER, and two forced
 * recoveries would cause a permanent split-brain. The MASTER with the newest Raft state wins, and the smallest node ID
 * breaks a tie.
 *
 * <p>A manager that is alive while its agent does not report also blocks the forced recovery, because that agent may be
 * about to force a new cluster.
 */
final class OnlyOneMasterHeals implements OverridableCondition {

    @Override
    public String description() {
        return "No other MASTER takes precedence in recovering this Swarm.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        for (Heartbeat other : world.clusterReports(SwarmSnapshot.MAX_AGE)) {
            if (HealerSelection.isHealer(other) && takesPrecedence(other, world.stateVersion(), world.nodeId())) {
                return Optional.of(new Plan.Refuse(Reason.OTHER_MASTER, other.agent()));
            }
        }
        for (Manager manager : world.membership().others()) {
            if (ManagerProbes.isAlive(manager, world) && !hasReportingAgent(manager, world)) {
                return Optional.of(
                        new Plan.Refuse(Reason.AGENT_NOT_REPORTING, ManagerProbes.describeManager(manager, world)));
            }
        }
        return Optional.empty();
    }

    private static boolean hasReportingAgent(Manager manager, World world) {
        return world.peers()
                .findByManager(manager)
                .filter(host -> host.reportedAt().isYoungerThan(SwarmSnapshot.MAX_AGE, world.now()))
                .flatMap(host -> host.report().nodeId())
                .filter(nodeId -> ManagerProbes.isSameHost(manager, nodeId, world))
                .isPresent();
    }

    private static boolean takesPrecedence(Heartbeat other, StateVersion ownVersion, Optional<String> ownNodeId) {
        int comparison = other.stateVersion().compareTo(ownVersion);
        return comparison > 0 || (comparison == 0 && SwarmNode.ID_ORDER.compare(other.nodeId(), ownNodeId) < 0);
    }
}
