package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.leader.ProbeHistory;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Debounces the loss of the quorum: a forced recovery may start only after the loss has lasted for the recovery delay
 * ({@code swarm.heal.hold}).
 *
 * <p>Docker needs up to half a minute to report "no leader", whereas probes (TCP connections to the other managers'
 * Raft ports) fail within seconds. So the start of the recovery delay is computed from both sources, and the earlier
 * one counts.
 *
 * <p>The recovery delay restarts after a forced recovery. It also restarts when this host becomes responsible for the
 * recovery, as VRRP MASTER or at a MASTER's request, because that indicates another change in the network. The
 * exception is a failover right after the loss, which the loss of the old MASTER explains by itself. Such a failover
 * does not restart the recovery delay that is derived from the probes.
 *
 * <p>Time counts only up to the latest poll of Docker, since a leader may have returned after it.
 */
final class RecoveryDelayElapsed implements OverridableCondition {
    /** Longest time from the loss of a host until the VIP has moved and the probes have started. */
    private static final Duration DETECTION_DELAY = Duration.ofSeconds(8);
    /** Longest time for which a leader keeps responding after it has lost its quorum. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(20);

    @Override
    public String description() {
        return "The other managers have been unreachable for the entire recovery delay.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        return world.docker().lastPoll().flatMap(poll -> waitForDelay(poll, world));
    }

    private static Optional<Plan> waitForDelay(Timed<DockerState.PollResult> poll, World world) {
        Timestamp start = delayStart(poll, world);
        Duration delay = world.config().heal().recoveryDelay();
        boolean delayElapsed = start.hasReachedAge(delay, poll.receivedAt());
        if (delayElapsed) {
            return Optional.empty();
        }
        long elapsedSeconds = Math.max(0, poll.receivedAt().since(start).toSeconds());
        String detail = elapsedSeconds + " of " + delay.toSeconds() + " s";
        return Optional.of(new Plan.Wait(Reason.RECOVERY_DELAY, detail, start.plus(delay)));
    }

    /**
     * Returns when the recovery delay began: when Docker or the probes first showed the loss, whichever was earlier.
     */
    private static Timestamp delayStart(Timed<DockerState.PollResult> poll, World world) {
        Timestamp startByDocker = delayStartByDocker(poll, world);
        Timestamp start =
                Timestamp.earlier(startByDocker, delayStartByProbes(world).orElse(startByDocker));
        // A forced recovery restarts the recovery delay, because even a failed forced recovery changes the node.
        Optional<Timestamp> lastForce =
                world.history().lastExecuted(Action.FORCE).map(ActionHistory.Entry::endedAt);
        return Timestamp.later(start, lastForce.orElse(start));
    }

    /** Returns when Docker lost its leader, or when this host became responsible for the recovery if that was later. */
    private static Timestamp delayStartByDocker(Timed<DockerState.PollResult> poll, World world) {
        Timestamp lastPossibleLeader = world.transientState().leaderWait().since();
        Timestamp leaderlessSince = Timestamp.later(poll.unchangedSince(), lastPossibleLeader);
        return Timestamp.later(
                leaderlessSince, HealerSelection.responsibleSince(world).orElse(leaderlessSince));
    }

    /**
     * Returns the start of the recovery delay according to the probes of the managers' Raft ports, which detect a loss
     * sooner than Docker does. Returns empty until the agents of all managers that are still reachable report that they
     * have no leader, because one of them may have a newer Raft state.
     */
    private static Optional<Timestamp> delayStartByProbes(World world) {
        List<Manager> otherManagers = world.membership().others();
        List<Timestamp> lossTimes = new ArrayList<>();
        for (Manager manager : otherManagers) {
            Optional<Timestamp> lostAt = unreachableSince(manager, world);
            if (lostAt.isPresent()) {
                lossTimes.add(lostAt.get());
            } else if (!reportsNoLeader(manager, world)) {
                return Optional.empty();
            }
        }
        if (lossTimes.isEmpty()) {
            return Optional.empty();
        }
        Timestamp quorumLostAt = Timestamp.later(Collections.max(lossTimes), lastSignOfQuorum(world));

        boolean onlySurvivor = lossTimes.size() == otherManagers.size();
        return Optional.of(restartOnLateTakeover(quorumLostAt, onlySurvivor, world));
    }

    /** Returns when this host became responsible if that was well after the loss, or else the time of the loss. */
    private static Timestamp restartOnLateTakeover(Timestamp quorumLostAt, boolean onlySurvivor, World world) {
        // If no other manager is left, only becoming MASTER restarts the recovery delay. A MASTER's request to recover
        // the Swarm does not, because that MASTER has no other manager to choose.
        Optional<Timestamp> responsibleSince =
                onlySurvivor ? world.responsibilities().masterSince() : HealerSelection.responsibleSince(world);
        // The loss itself moves the VIP. Only a later move shows that the network has changed again.
        boolean isLateTakeover =
                responsibleSince.isPresent() && quorumLostAt.hasReachedAge(DETECTION_DELAY, responsibleSince.get());
        return isLateTakeover ? responsibleSince.get() : quorumLostAt;
    }

    /**
     * Returns when the manager was lost, or empty if it is not known to be unreachable. Probes start only once a loss
     * is suspected, so the last report of the manager's agent can date the loss more exactly.
     */
    private static Optional<Timestamp> unreachableSince(Manager manager, World world) {
        Timestamp firstFailedProbe = ManagerProbes.findProbeHistory(manager, world)
                .flatMap(ProbeHistory.ManagerHistory::unreachableSince)
                .orElse(null);
        if (firstFailedProbe == null) {
            return Optional.empty();
        }
        Timestamp lastReport = world.peers()
                .findByManager(manager)
                .map(KnownPeers.Peer::reportedAt)
                .orElse(firstFailedProbe);
        Timestamp earliest = Timestamp.earlier(firstFailedProbe, lastReport);
        // A manager can outlive its agent, so the agent's last report counts only if a probe failed right after it.
        boolean lostTogether = earliest.isYoungerThan(DETECTION_DELAY, firstFailedProbe);
        return Optional.of(lostTogether ? earliest : firstFailedProbe);
    }

    private static boolean reportsNoLeader(Manager manager, World world) {
        return world.peers()
                .findByManager(manager)
                .filter(host -> host.report().isIn(SwarmState.NO_LEADER))
                .isPresent();
    }

    /**
     * Returns when the wait for a leader began. If it began with Docker's last report of a leader, the time is moved
     * back by {@link #ELECTION_TIMEOUT}, because that leader may already have lost its quorum.
     */
    private static Timestamp lastSignOfQuorum(World world) {
        Timestamp waitingSince = world.transientState().leaderWait().since();
        return waitingSince.equals(world.docker().leaderSeenAt()) ? waitingSince.minus(ELECTION_TIMEOUT) : waitingSince;
    }
}
