package dev.holdfast.swarm.core.gate;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.OldEntries;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.Readmission;
import dev.holdfast.swarm.core.world.World;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;

/** Whether a manager that has dropped out may leave and join again now. */
public sealed interface Admission {
    /**
     * It may join.
     *
     * @param asManager false if its node was demoted while it was away
     * @param managers where to join, the leader first
     */
    record Granted(boolean asManager, List<Endpoint> managers) implements Admission {}

    /** It may not. {@link Reason#CHANGE_UNDER_WAY} means: not yet. */
    record Refused(Reason reason, String detail) implements Admission {}

    /** {@return whether this agent can tell others what a leader says} */
    static boolean speaksForLeader(World world) {
        return world.engine().isFresh(world.now())
                && world.engine().withLeader().map(SwarmSnapshot::cluster).isPresent();
    }

    static Admission of(World world, String nodeId) {
        if (!speaksForLeader(world)) {
            return new Refused(Reason.NO_LEADER, "");
        }
        if (!Readmission.mayReturn(world, nodeId)) {
            return new Refused(Reason.NOT_READMITTED, "that node has not dropped out");
        }
        Plan harm = OldEntries.harmOfLeaving(world, nodeId);
        if (harm != null) {
            return new Refused(
                    harm instanceof Plan.Refuse ? harm.reason() : Reason.CHANGE_UNDER_WAY,
                    harm instanceof Plan.Act ? harm.explanation() : harm.detail());
        }
        if (Readmission.isInTheWay(world, nodeId)) {
            Plan plan = Gate.ALL.decide(Rules.OLD_ENTRIES, world);
            boolean demoted = Readmission.standing(world, nodeId).kind() == PeerReply.NodeStatus.Kind.LIMBO;
            return demoted || plan instanceof Plan.Act || plan instanceof Plan.Wait
                    ? new Refused(Reason.CHANGE_UNDER_WAY, "the former entry leaves raft first")
                    : new Refused(
                            Reason.WOULD_LOSE_QUORUM,
                            Quorum.reached(world.managers()).text() + "; docker node demote " + nodeId + " first");
        }
        return new Granted(
                !Readmission.standing(world, nodeId).demoted(),
                world.managers().stream()
                        .filter(Manager::isReached)
                        .sorted(Comparator.comparing(manager -> !manager.leader()))
                        .map(Manager::endpoint)
                        .filter(Objects::nonNull)
                        .toList());
    }
}
