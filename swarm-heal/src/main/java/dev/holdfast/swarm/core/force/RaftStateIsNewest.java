package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.leader.LeaderWait;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.LocalFacts;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;

/**
 * Allows a forced recovery only on the surviving manager with the newest Raft state. A forced recovery makes the local
 * state the cluster's state, and Docker discards all changes that only other managers have.
 *
 * <p>States are compared by {@link StateVersion}: first by epoch, which each forced recovery increments, and then by
 * Raft index. There are three objections, in this order:
 *
 * <ol>
 *   <li>A reporting host has a later epoch, or has a greater index and is able to recover the Swarm. The recovery is
 *       left to that host.
 *   <li>A reporting host has a greater index but cannot recover the Swarm. The operator must repair it or discard its
 *       changes.
 *   <li>There was evidence of a newer state, but no host reports that state now. This host waits a limited time.
 * </ol>
 */
final class RaftStateIsNewest implements OverridableCondition {
    /** What another host's Raft state means for a forced recovery on this host. */
    private enum Standing {
        /**
         * The host has a greater index and can recover the Swarm, or it has a later epoch. In the latter case, it has
         * already been through a forced recovery, and a second one here would cause a split-brain.
         */
        SHOULD_HEAL,
        /**
         * The host has received changes that this node lacks, but cannot recover the Swarm. A forced recovery here
         * would lose those changes.
         */
        NEEDS_REPAIR,
        /** The host's state is not newer, or its agent has not reported for {@code swarm.heal.hold}. */
        NO_OBSTACLE
    }

    @Override
    public String description() {
        return "No other manager has newer Swarm state.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        return findHostWithNewerState(world)
                .map(host -> deferTo(host, world))
                .or(() -> findNewest(Standing.NEEDS_REPAIR, world).map(host -> refuseUntilRepaired(host.report())))
                .or(() -> waitIfLostHostIsNewer(world));
    }

    /**
     * Returns the host that the recovery is left to (objection 1 in the class comment). If several hosts qualify, this
     * is the one with the newest Raft state.
     */
    static Optional<KnownPeers.Peer> findHostWithNewerState(World world) {
        return findNewest(Standing.SHOULD_HEAL, world);
    }

    private static Optional<KnownPeers.Peer> findNewest(Standing standing, World world) {
        return world.peers().all().stream()
                .filter(host -> classify(host, world) == standing)
                .max(Comparator.comparing(KnownPeers.Peer::report, HealerSelection.BY_RAFT_STATE));
    }

    private static Standing classify(KnownPeers.Peer host, World world) {
        Heartbeat report = host.report();
        StateVersion own = world.stateVersion();
        boolean isFresh = host.reportedAt().isYoungerThan(SwarmSnapshot.MAX_AGE, world.now());
        boolean isLost = !isFresh
                && host.reportedAt().hasReachedAge(world.config().heal().recoveryDelay(), world.now());
        if (isLost || report.stateVersion().compareTo(own) <= 0 || !world.isSameCluster(report)) {
            return Standing.NO_OBSTACLE;
        }
        boolean canHeal =
                report.runsWithoutLeader() && report.healing().blocker().isEmpty();
        if (canHeal || report.stateVersion().epoch() > own.epoch()) {
            return Standing.SHOULD_HEAL;
        }
        // The host has a greater index, but cannot recover the Swarm. That matters only if its agent still reports, its
        // manager is broken or has no leader, and the greater index is real.
        boolean isBlocked = isFresh && (report.isOutOfOrder() || report.runsWithoutLeader());
        return isBlocked && !onlySeemsNewer(report, world) ? Standing.NEEDS_REPAIR : Standing.NO_OBSTACLE;
    }

    /** Leaves the forced recovery to the host with the newer state, and explains what that host is doing. */
    private static Plan deferTo(KnownPeers.Peer newer, World world) {
        Heartbeat report = newer.report();
        boolean reportIsStale = newer.reportedAt().hasReachedAge(SwarmSnapshot.MAX_AGE, world.now());
        if (reportIsStale) {
            return refuse(
                    report,
                    "its agent last reported "
                            + world.now().since(newer.reportedAt()).toSeconds() + " s ago");
        }
        if (report.isIn(SwarmState.NO_LEADER)) {
            return HealerSelection.planFromReply(report, Reason.BETTER_CANDIDATE, world);
        }
        if (report.isOutOfOrder()) {
            return refuseUntilRepaired(report);
        }
        return refuse(
                report,
                "its Swarm state is "
                        + report.swarm().state().map(SwarmState::name).orElse("unknown"));
    }

    /**
     * Returns whether the other agent's greater index may be an artifact of polling: that agent polled later than
     * this one, or this agent has restarted and missed changes that Docker has on disk.
     */
    private static boolean onlySeemsNewer(Heartbeat other, World world) {
        // The other node has been leaderless or down for this long. The value comes from a peer, so it is clamped.
        Duration timeInState = Duration.ofMillis(Math.clamp(other.swarm().stateMillis(), 0, Integer.MAX_VALUE));
        Timestamp otherStoppedAt = world.now().minus(timeInState);
        // If both nodes lost the leader at about the same time, they have received the same changes.
        boolean lostLeaderTogether = world.transientState().leaderWait().hadLeader()
                && world.docker().leaderSeenAt().isYoungerThan(LeaderWait.MAX_DETECTION_SKEW, otherStoppedAt);
        // A former leader's log proves nothing, because it may end with entries that were never replicated.
        boolean wasLeader = world.nodeId().filter(world.docker()::wasLastLeader).isPresent();
        // The comparison is strict, because SwarmKit stamps a change with the index of the Raft entry that precedes it
        // (see MemoryStore.update).
        boolean localLogHasChange = LocalFacts.of(world)
                .lastIndex()
                .filter(index -> index > other.stateVersion().index())
                .isPresent();
        return lostLeaderTogether || (!wasLeader && localLogHasChange);
    }

    /** Waits up to {@code swarm.heal.patience} for a host that seems to have recovered the Swarm and was then lost. */
    private static Optional<Plan> waitIfLostHostIsNewer(World world) {
        LeaderWait waiting = world.transientState().leaderWait();
        Timestamp until = waiting.since().plus(world.config().heal().patience());
        if (!world.now().isBefore(until)) {
            return Optional.empty();
        }
        return waiting.newerState()
                .map(evidence -> new Plan.Wait(Reason.NEWER_STATE_UNREACHABLE, evidence.describe(), until));
    }

    private static Plan refuseUntilRepaired(Heartbeat newer) {
        Optional<Reason> blocker = newer.runsWithoutLeader() ? newer.healing().blocker() : Optional.empty();
        String advice = blocker.map(Reason::text).orElse("start or repair Docker on that manager");
        return refuse(newer, advice + "; running holdfast heal now here would discard its newer changes");
    }

    private static Plan refuse(Heartbeat newer, String detail) {
        return new Plan.Refuse(Reason.BETTER_CANDIDATE, newer.agent() + ": " + detail);
    }
}
