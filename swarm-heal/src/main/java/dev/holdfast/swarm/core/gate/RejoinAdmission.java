package dev.holdfast.swarm.core.gate;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rejoin.RejoinRule;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.Readmission;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The decision whether a manager that has dropped out of the Swarm may leave and join again now. The agent of a
 * healthy manager makes it when the agent of the dropped-out manager requests readmission.
 */
public sealed interface RejoinAdmission {
    /**
     * The host may join.
     *
     * @param asManager false if an operator demoted its node in the meantime
     * @param managers the addresses to join through, the leader first
     */
    record Granted(boolean asManager, List<Endpoint> managers) implements RejoinAdmission {}

    /** The host may not join. With {@link Reason#CHANGE_IN_PROGRESS}, it should retry shortly. */
    record Refused(Reason reason, Optional<String> detail) implements RejoinAdmission {
        public Refused(Reason reason, String detail) {
            this(reason, Optional.of(detail));
        }
    }

    /** Returns whether a recent poll showed a leader, so that this agent's view of the cluster is authoritative. */
    static boolean hasFreshLeaderView(World world) {
        return world.docker().isFresh(world.now())
                && world.docker()
                        .snapshotWithLeader()
                        .flatMap(SwarmSnapshot::cluster)
                        .isPresent();
    }

    /** Decides on the request of the host whose former node has the given ID. */
    static RejoinAdmission decide(World world, String nodeId) {
        if (!hasFreshLeaderView(world)) {
            return new Refused(Reason.NO_LEADER, Optional.empty());
        }
        if (world.quarantine().isYielding()) {
            return new Refused(Reason.YIELDING, Optional.empty());
        }
        if (!Readmission.mayRejoin(world, nodeId)) {
            return new Refused(Reason.REJOIN_REJECTED, "the node has not dropped out of the Swarm");
        }
        // Rejoining stops the node's tasks and changes its ID. That must not separate a service from its data, or break
        // a placement constraint.
        Optional<Plan> prerequisite = RejoinRule.planBeforeLeave(world, nodeId);
        if (prerequisite.isPresent()) {
            return refusalFor(prerequisite.get());
        }
        // The former node still counts toward the quorum, so one more member could put the majority at risk.
        if (Readmission.mustDemoteFirst(world, nodeId)) {
            return refusalUntilDemoted(world, nodeId);
        }
        boolean asManager = !Readmission.nodeStatus(world, nodeId).demoted();
        return new Granted(asManager, reachableManagersLeaderFirst(world));
    }

    private static List<Endpoint> reachableManagersLeaderFirst(World world) {
        return world.managers().stream()
                .filter(Manager::isReachable)
                .sorted(Comparator.comparing(Manager::leader).reversed())
                .flatMap(manager -> manager.endpoint().stream())
                .toList();
    }

    private static Refused refusalFor(Plan prerequisite) {
        return switch (prerequisite) {
            case Plan.Refuse refusal -> new Refused(refusal.reason(), refusal.detail());
            case Plan.Act preparation -> new Refused(Reason.CHANGE_IN_PROGRESS, preparation.explanation());
            default -> new Refused(Reason.CHANGE_IN_PROGRESS, prerequisite.detail());
        };
    }

    /** The host should retry if its former node is being demoted; otherwise an operator must demote that node. */
    private static Refused refusalUntilDemoted(World world, String nodeId) {
        // This rule demotes and removes the former nodes of rejoining hosts.
        Plan demotionPlan = Gate.ALL.decide(Rules.OLD_ENTRIES, world);
        boolean leavingRaft =
                Readmission.nodeStatus(world, nodeId).kind() == PeerReply.NodeStatus.Kind.MANAGER_NOT_IN_RAFT;
        if (leavingRaft || demotionPlan instanceof Plan.Act || demotionPlan instanceof Plan.Wait) {
            return new Refused(Reason.CHANGE_IN_PROGRESS, "the old node entry must leave Raft first");
        }
        String quorum = Quorum.ofReachable(world.managers()).describe();
        return new Refused(Reason.WOULD_LOSE_QUORUM, quorum + "; first run sudo docker node demote " + nodeId);
    }
}
