package dev.holdfast.swarm.core.rejoin;

import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.nodes.NodeTimers;
import dev.holdfast.swarm.core.world.nodes.Readmission;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Removes the old entry from {@code docker node ls} when a host leaves and joins again under a new node id. Docker
 * would keep the entry forever, and an old manager entry would still count toward the Raft quorum. The rule handles
 * three cases:
 *
 * <ol>
 *   <li>Before the join, the host asks a manager for readmission. That manager demotes the old entry if the quorum
 *       would otherwise be lost should the new node fail too.
 *   <li>After the join, the old entry is down while a <em>successor</em>, an entry with the same host name and address,
 *       is ready. The VRRP MASTER demotes the old entry, and then removes it.
 *   <li>A join that never completes leaves a blank entry, which the VRRP MASTER removes after a timeout.
 * </ol>
 */
public final class RemoveOldNodeRule implements Rule {
    /** How long a node's state must have been stable before the rule acts on it. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(30);

    /** Time after which a join counts as failed. A joining node normally sends a heartbeat within seconds. */
    private static final Duration JOIN_TIMEOUT = Duration.ofMinutes(10);
    /** If two entries were both ready for longer than this, they are different hosts behind the same NAT. */
    private static final Duration MAX_OVERLAP = Duration.ofMinutes(5);

    @Override
    public List<PollRequest> pollRequests(World world) {
        if (Readmission.rejoiningNodeIds(world).isEmpty()) {
            return List.of();
        }
        // Before a demotion, RejoinRule.planBeforeLeave needs the services to decide whether the host may leave.
        return List.of(new PollRequest(new Query.ListServices(), SETTLE_TIME));
    }

    /** Returns the first action within its rate limit, or else the first plan that explains a delay or a refusal. */
    @Override
    public Plan decide(World world) {
        SwarmSnapshot snapshot = world.docker().snapshotWithLeader().orElse(null);
        Plan fallback = Plan.nothingToDo();
        if (snapshot == null || world.config().heal().rejoin() == HealConfig.RejoinMode.OFF) {
            return fallback;
        }
        Set<String> requestingReadmission = Readmission.rejoiningNodeIds(world);
        for (SwarmNode node : snapshot.nodes()) {
            Plan plan = requestingReadmission.contains(node.id())
                    ? planBeforeJoin(world, node)
                    : planAfterJoin(world, snapshot, node);
            if (plan instanceof Plan.Act act && !world.isRateLimited(act.operation())) {
                return act;
            }
            if (fallback instanceof Plan.Nothing) {
                fallback = plan;
            }
        }
        return fallback;
    }

    private static Plan planBeforeJoin(World world, SwarmNode node) {
        // The demotion waits until nothing else prevents the host from leaving.
        boolean mustDemote = node.isManagerByRole() && Readmission.mustDemoteFirst(world, node.id());
        if (!mustDemote || RejoinRule.planBeforeLeave(world, node.id()).isPresent()) {
            return Plan.nothingToDo();
        }
        String detail =
                node.name() + ": " + Quorum.ofReachable(world.managers()).describe();
        return planDemotion(world, node, Reason.REJOINING, detail);
    }

    private static Plan planAfterJoin(World world, SwarmSnapshot snapshot, SwarmNode node) {
        NodeTimers timers = world.transientState().nodeTimers();
        if (!timers.wasUnhealthyFor(node, SETTLE_TIME) || !isResponsible(world, snapshot)) {
            return Plan.nothingToDo();
        }
        if (isIncompleteJoin(node) && timers.wasUnhealthyFor(node, JOIN_TIMEOUT)) {
            return planRemovalOfIncompleteJoin(node);
        }
        SwarmNode successor = snapshot.nodes().stream()
                .filter(other -> isSuccessorOf(other, node, timers))
                .findFirst()
                .orElse(null);
        if (successor == null) {
            return Plan.nothingToDo();
        }
        String detail = node.name() + " was node " + node.id() + " and is now node " + successor.id();
        return switch (node.membership()) {
            case MANAGER ->
                waitForStableMembership(world)
                        .orElseGet(() -> planDemotion(world, node, Reason.STALE_NODE_ENTRY, detail));
            // The node is demoted, but Docker has yet to take it out of Raft. Until then it cannot be removed.
            case LEAVING -> Plan.nothingToDo();
            // The node is not a Raft member, whatever its role, so its removal does not affect the quorum.
            case WORKER, MANAGER_OUTSIDE -> planRemoval(node, successor, detail);
        };
    }

    /**
     * Returns whether this is the blank entry that is left over if the leader cannot connect back to a joining manager.
     */
    private static boolean isIncompleteJoin(SwarmNode node) {
        return node.isUnknown()
                && node.hostname().isEmpty()
                && node.address().isEmpty()
                && node.manager().isEmpty();
    }

    private static Plan planRemovalOfIncompleteJoin(SwarmNode node) {
        return new Plan.Act(
                new Operation.Remove(node.id()), Reason.JOIN_INCOMPLETE, RequiredPolicy.AT_LEAST_MANUAL, node.id());
    }

    private static Plan planRemoval(SwarmNode node, SwarmNode successor, String detail) {
        if (successor.labels().containsAll(node.labels())) {
            return new Plan.Act(
                    new Operation.Remove(node.id()), Reason.STALE_NODE_ENTRY, RequiredPolicy.AT_LEAST_MANUAL, detail);
        }
        // A manual join does not copy the labels, and the old entry is their only record.
        return new Plan.Refuse(
                Reason.LABELS_WOULD_BE_LOST,
                detail
                        + "; copy each label with sudo docker node update --label-add KEY=VALUE " + successor.id()
                        + ", or discard them with sudo docker node rm "
                        + node.id());
    }

    /** Returns whether this host cleans up: it is MASTER, or it is the leader and no MASTER is a working manager. */
    private static boolean isResponsible(World world, SwarmSnapshot snapshot) {
        return world.responsibilities().isMaster()
                || (snapshot.selfIsLeader()
                        && world.clusterReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                                .noneMatch(other -> other.master() && other.seesLeader()));
    }

    /** Returns a wait if the Raft membership has changed recently. */
    private static Optional<Plan> waitForStableMembership(World world) {
        Timestamp stableAt = world.transientState().nodeTimers().membersSince().plus(SETTLE_TIME);
        if (world.transientState().nodeTimers().polledAt().isBefore(stableAt)) {
            return Optional.of(new Plan.Wait(Reason.STABILIZING, stableAt));
        }
        return Optional.empty();
    }

    private static Plan planDemotion(World world, SwarmNode node, Reason reason, String detail) {
        // A node list that shows the leader or this node as unreachable is wrong, so never demote either.
        boolean isRaftFollower =
                node.manager().filter(manager -> !manager.leader()).isPresent();
        if (!isRaftFollower || world.isOwnNode(node.id())) {
            return new Plan.Refuse(Reason.WOULD_LOSE_QUORUM, detail);
        }
        return new Plan.Act(new Operation.Demote(node.id()), reason, RequiredPolicy.AT_LEAST_MANUAL, detail);
    }

    private static boolean isSuccessorOf(SwarmNode node, SwarmNode old, NodeTimers timers) {
        boolean steadilyReady = node.isReady() && timers.wasHealthyFor(node, SETTLE_TIME);
        // After a rejoin, both entries are ready only until the leader misses the old one's heartbeats. The overlap is
        // negative if the old entry went down first.
        Timestamp newUpSince = timers.healthSince(node);
        Timestamp oldDownSince = timers.healthSince(old);
        Duration overlap = oldDownSince.since(newUpSince);
        return node.isOnSameHostAs(old)
                && old.state() == NodeState.DOWN
                && steadilyReady
                && overlap.compareTo(MAX_OVERLAP) < 0;
    }
}
