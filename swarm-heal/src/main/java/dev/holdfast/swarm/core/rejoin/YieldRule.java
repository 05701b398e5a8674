package dev.holdfast.swarm.core.rejoin;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmContents;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.quarantine.Decision;
import dev.holdfast.swarm.core.quarantine.ManagerReport;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.ManagerReports;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Makes this node leave its side of a quarantine, once a {@link Decision} names it as a leaver. The
 * {@link RejoinProcedure} then joins it to the winners.
 */
public final class YieldRule implements Rule {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(3);

    /** Docker normally needs less than a minute to make a survivor a manager of the forced cluster. */
    private static final Duration MERGE_TIME = Duration.ofSeconds(90);

    /** Returns why this side may yield only if an operator says so. */
    public static Optional<String> findObstacle(World world) {
        if (!world.policy().repairsAutomatically()) {
            return Optional.of(Reason.POLICY_OBSERVE.text());
        }
        if (world.config().heal().rejoin() == HealConfig.RejoinMode.OFF) {
            return Optional.of(Reason.REJOIN_DISABLED.text());
        }
        return world.workload()
                .flatMap(workload -> world.managers().stream()
                        .flatMap(manager -> RejoinRule.findNodeIdConstraint(workload, manager.id()).stream())
                        .findFirst());
    }

    /** Returns the decision that this node has yet to carry out by leaving. */
    private static Optional<Decision> findDecision(World world) {
        return world.quarantine()
                .decision()
                .filter(decision ->
                        world.nodeId().filter(decision.leavers()::contains).isPresent())
                .filter(_ -> RejoinProcedure.findInProgress(world).isEmpty());
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        Optional<OwnNode> ownNode = findDecision(world)
                .flatMap(_ -> world.persistentState().nodeRoles().ownNode());
        if (ownNode.isEmpty()) {
            return List.of();
        }
        List<PollRequest> requests = new ArrayList<>(RejoinRule.addressPollRequests(ownNode.get()));
        requests.add(new PollRequest(new Query.GetNodeSetup(), POLL_INTERVAL));
        if (world.hasLeader()) {
            requests.add(new PollRequest(new Query.ReadContents(), POLL_INTERVAL));
        }
        return List.copyOf(requests);
    }

    @Override
    public Plan decide(World world) {
        Decision decision = findDecision(world).orElse(null);
        OwnNode ownNode = world.persistentState().nodeRoles().ownNode().orElse(null);
        if (decision == null || ownNode == null) {
            return Plan.nothingToDo();
        }
        if (!world.hasResults(pollRequests(world)) || !isUnchanged(decision, world)) {
            return new Plan.Wait(Reason.STALE_EVIDENCE, world.now());
        }
        Optional<Plan> merge = awaitSurvivors(decision, world);
        if (merge.isPresent()) {
            return merge.get();
        }
        List<String> unaware = findUnawareManagers(world);
        if (!unaware.isEmpty()) {
            return new Plan.Refuse(Reason.YIELD_NOT_RECORDED, String.join(", ", unaware));
        }
        LeaderReports winners = LeaderReports.of(world, ownNode).toJoin(decision);
        if (winners.reports().isEmpty()) {
            return new Plan.Refuse(Reason.NO_PEER_SEES_LEADER, "the other side has no leader yet");
        }
        return RejoinRule.planLeave(
                world,
                ownNode,
                winners.highestEpoch(),
                decision.isByOperator() ? Reason.OTHER_SIDE_CHOSEN : Reason.YIELDING,
                decision.isByOperator() ? RequiredPolicy.ANY : RequiredPolicy.AT_LEAST_MANUAL);
    }

    /** Returns whether this side still has the contents that were compared. Without a leader, they cannot change. */
    private static boolean isUnchanged(Decision decision, World world) {
        return decision.leaversDigest().isEmpty()
                || !world.hasLeader()
                || world.successfulResult(new Query.ReadContents())
                        .map(SwarmContents::digest)
                        .equals(decision.leaversDigest());
    }

    /**
     * Returns a wait while Docker is merging a survivor into this side. Once it is a member, a new decision names it as
     * a leaver too. If it became one just as this node left, it would stay behind as a manager without a quorum.
     */
    private static Optional<Plan> awaitSurvivors(Decision decision, World world) {
        boolean isMerging = world.quarantine().forks().stream()
                .anyMatch(fork -> !decision.winners().containsAll(fork.admittedIds()));
        return world.transientState()
                .quarantine()
                .state()
                .decidedAt()
                .map(decidedAt -> decidedAt.plus(MERGE_TIME))
                .filter(until -> isMerging && !decision.isByOperator() && world.hasLeader())
                .filter(world.now()::isBefore)
                .map(until -> new Plan.Wait(Reason.YIELDING, "another manager is still joining this side", until));
    }

    /** Returns the managers on this side that could force a new cluster when it loses its quorum. */
    private static List<String> findUnawareManagers(World world) {
        List<ManagerReport> reports = ManagerReports.recent(world);
        return world.managers().stream()
                .filter(manager -> world.hasLeader() && manager.isReachable())
                .filter(manager -> world.isOwnNode(manager.id())
                        ? !world.transientState().quarantine().stored().isYielding()
                        : reports.stream().noneMatch(report -> report.isFrom(manager.id()) && report.isYielding()))
                .map(Manager::name)
                .toList();
    }

    /** Asks the winners for readmission first, so that this node only leaves if it can join them. */
    @Override
    public Optional<Query.Consent> consentQuery(Plan.Act action, World world) {
        if (!(action.operation() instanceof Operation.Leave leave)) {
            return Optional.empty();
        }
        LeaderReports all = LeaderReports.of(world, leave.formerNode());
        List<String> agents = findDecision(world).stream()
                .flatMap(decision -> all.toJoin(decision).reports().stream())
                .map(Heartbeat::agent)
                .toList();
        return Optional.of(new Query.RequestReadmission(leave.formerNode(), agents, List.of()));
    }
}
