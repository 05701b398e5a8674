package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Selects the host that recovers a lost quorum, which the code calls the <em>healer</em>. Normally that is the VRRP
 * MASTER. If the MASTER cannot perform the recovery, or if another survivor has newer Raft state, the MASTER delegates
 * to exactly one other agent, which then evaluates all {@link ForceConditions} itself.
 *
 * <ol>
 *   <li>The MASTER chooses a delegate ({@link #findDelegate}) and keeps sending it a recovery request.
 *   <li>The delegate is responsible ({@link #responsibleSince}) until the requests stop and expire.
 *   <li>The MASTER shows the delegate's reply as its own plan ({@link #planFromReply}).
 * </ol>
 *
 * <p>A <em>survivor</em> is a manager that still runs, but has no leader. A <em>delegate</em> is any agent that is
 * asked to recover the Swarm. It is either a survivor with newer Raft state, or a <em>substitute</em>, which stands in
 * for a MASTER that cannot recover the Swarm at all. Under the policies {@code observe} and {@code manual}, an agent
 * neither delegates nor accepts a request.
 */
public final class HealerSelection {

    /**
     * Orders agents from the oldest Raft state to the newest. An agent does not see the changes that follow its last
     * poll, so two hosts with equal versions can still have different states. The length of the Raft log breaks such a
     * tie, because a host that lacks entries might never agree to force a new cluster. A log of unknown length
     * loses the tie.
     */
    static final Comparator<Heartbeat> BY_RAFT_STATE = Comparator.comparing(Heartbeat::stateVersion)
            .thenComparingLong(report -> report.swarm().lastLogIndex().orElse(Long.MIN_VALUE))
            .thenComparing(Heartbeat::agent);

    private HealerSelection() {}

    /**
     * Returns when this host became responsible for the recovery, as MASTER or as a MASTER's delegate. Returns empty if
     * it is not responsible.
     */
    public static Optional<Timestamp> responsibleSince(World world) {
        // A host that is not MASTER and has no requests is not responsible, and its masterSince is empty.
        if (world.responsibilities().isMaster()
                || world.responsibilities().peerRequests().isEmpty()) {
            return world.responsibilities().masterSince();
        }
        return delegateSince(world);
    }

    /**
     * Returns when a MASTER began to ask this host to recover the Swarm, or empty if there is no request to follow.
     */
    private static Optional<Timestamp> delegateSince(World world) {
        // With several VIPs, one MASTER may delegate to this host while another MASTER performs the recovery itself.
        // Only one of them may force a new cluster.
        boolean otherMasterHeals = world.clusterReports(SwarmSnapshot.MAX_AGE).stream()
                .anyMatch(other -> isHealer(other) && other.stateVersion().compareTo(world.stateVersion()) >= 0);
        if (otherMasterHeals) {
            return Optional.empty();
        }
        return world.responsibilities().peerRequests().stream()
                .filter(request -> request.value().request() instanceof PeerRequest.Heal
                        && checkRequester(request.value().agent(), world).isEmpty())
                .map(Timed::unchangedSince)
                .min(Timestamp::compareTo);
    }

    /**
     * Returns the reason, if any, to reject the agent's recovery request. An agent whose policy rules out an automatic
     * forced recovery must not cause one on another host.
     */
    public static Optional<Reason> checkRequester(String agent, World world) {
        return world.peers()
                .findByName(agent)
                .map(host -> host.report().healing().policy().reasonNotToForce())
                .orElse(Optional.of(Reason.STALE_EVIDENCE));
    }

    /**
     * Returns the agent that this host asks to recover the Swarm: a substitute, or else the survivor with a newer Raft
     * state.
     */
    public static Optional<Heartbeat> findDelegate(World world) {
        return findSubstitute(world).or(() -> findSurvivorWithNewerState(world));
    }

    private static Optional<Heartbeat> findSurvivorWithNewerState(World world) {
        if (!world.docker().is(SwarmState.NO_LEADER) || responsibleSince(world).isEmpty()) {
            return Optional.empty();
        }
        return RaftStateIsNewest.findHostWithNewerState(world)
                .filter(host -> host.reportedAt().isYoungerThan(SwarmSnapshot.MAX_AGE, world.now()))
                .map(KnownPeers.Peer::report)
                .filter(report -> report.isIn(SwarmState.NO_LEADER) && !mayHaveLeader(world));
    }

    /** Returns the agent that should recover the Swarm because this MASTER cannot; see {@link HealBlockers}. */
    public static Optional<Heartbeat> findSubstitute(World world) {
        if (!world.responsibilities().isMaster() || world.hasLeader()) {
            return Optional.empty();
        }
        // Filter the agents by cluster only if the local manager runs. Otherwise its cluster ID may be stale.
        List<Heartbeat> others = world.docker().is(SwarmState.NO_LEADER)
                ? world.clusterReports(SwarmSnapshot.MAX_AGE)
                : world.peerReports(SwarmSnapshot.MAX_AGE);
        // After its own forced recovery, this node can appear as a worker or be down, and still come up as leader.
        boolean mayHaveForced =
                world.history().announcedAction(world.now()).isPresent() || ForceAttempts.countConsecutive(world) > 0;
        // No substitute is needed if a leader exists or may be about to, or if another MASTER can do the recovery.
        if (mayHaveForced || others.stream().anyMatch(other -> isHealer(other) || other.seesLeader())) {
            return Optional.empty();
        }
        // Keep choosing an agent that is already forcing a new cluster, because switching to another agent would cause
        // a second forced recovery.
        Optional<Heartbeat> bestCandidate = others.stream()
                .filter(other -> isForcing(other) || isAbleToForce(other))
                .max(Comparator.comparing(HealerSelection::isForcing).thenComparing(BY_RAFT_STATE));
        if (bestCandidate.isEmpty()) {
            return Optional.empty();
        }
        boolean cannotHealHere = HealBlockers.findReasonToDelegate(world).isPresent();
        return cannotHealHere && !mayHaveLeader(world) ? bestCandidate : Optional.empty();
    }

    private static boolean isForcing(Heartbeat report) {
        return report.healing().intent().equals(Optional.of(Action.FORCE));
    }

    private static boolean isAbleToForce(Heartbeat report) {
        return report.isIn(SwarmState.NO_LEADER)
                && report.healing().blocker().isEmpty()
                && report.healing().policy().forcesAutomatically();
    }

    /** Returns whether the other agent is a MASTER that may recover the Swarm and has lost its leader too. */
    static boolean isHealer(Heartbeat other) {
        return other.mayHeal() && other.runsWithoutLeader();
    }

    /**
     * Returns whether a leader may still exist elsewhere. This host checks before it delegates, because the delegate
     * may not see the same signs of a hidden manager.
     */
    private static boolean mayHaveLeader(World world) {
        return !world.hasResults(ForceEvidence.healerPollRequests(world))
                || Stream.of(new NobodySeesLeader(), new NoManagerHidden())
                        .anyMatch(condition -> condition.findObjection(world).isPresent());
    }

    public static Query.AskPeer healRequestTo(Heartbeat other) {
        return new Query.AskPeer(other.agent(), new PeerRequest.Heal());
    }

    /** Converts the delegate's reply to the recovery request into this host's plan. */
    public static Plan planFromReply(Heartbeat other, Reason reason, World world) {
        return switch (world.result(healRequestTo(other)).orElse(null)) {
            case null -> new Plan.Wait(reason, other.agent() + " has not been asked yet", world.now());
            case PeerReply.Done(String detail) ->
                new Plan.Wait(reason, other.agent() + " reports: " + detail, world.now());
            case PeerReply refusal -> new Plan.Refuse(reason, other.agent() + ": " + refusal.describeFailure());
        };
    }
}
