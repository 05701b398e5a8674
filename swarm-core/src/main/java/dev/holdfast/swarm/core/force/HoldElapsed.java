package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Sightings;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Debounces the loss of the quorum. Before {@code docker swarm init --force-new-cluster} may run, either Docker
 * must have reported "no leader" or the lost managers must have been unreachable for the configured hold time
 * ({@code swarm.heal.hold}).
 *
 * <p>Time counts only up to the latest poll of Docker. The hold restarts when this host becomes VRRP MASTER,
 * because that indicates another change in the network.
 */
final class HoldElapsed implements OverridableCondition {
    /** Longest time from the loss of a host until the VIP has moved and the probes have started. */
    private static final Duration DETECTION_DELAY = Duration.ofSeconds(8);
    /** Longest time for which a leader keeps responding after it has lost its quorum. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(20);

    @Override
    public String sentence() {
        return "The other managers have been gone for the whole hold time.";
    }

    @Override
    public Optional<Plan> objection(World world) {
        Timed<Engine.Reading> poll = world.engine().poll();
        if (poll == null) {
            return Optional.empty();
        }
        Moment start = holdStart(poll, world);
        Duration hold = world.settings().heal().hold();
        if (!start.isWithin(hold, poll.seen())) {
            return Optional.empty();
        }
        long elapsedSeconds = Math.max(0, poll.seen().since(start).toSeconds());
        String detail = "for " + elapsedSeconds + " of " + hold.toSeconds() + " s";
        return Optional.of(new Plan.Wait(Reason.HOLD, detail, start.plus(hold)));
    }

    private static Moment holdStart(Timed<Engine.Reading> poll, World world) {
        Moment leaderlessSince =
                Moment.later(poll.since(), world.timers().waiting().since());
        Moment startByDocker =
                Moment.later(leaderlessSince, Healers.since(world).orElse(leaderlessSince));
        Moment start = Moment.earlier(startByDocker, holdStartByProbes(world).orElse(startByDocker));
        // A force restarts the hold, because even a failed force changes the node.
        Optional<Moment> lastForce = world.history().last(Action.FORCE).map(History.Entry::ended);
        return Moment.later(start, lastForce.orElse(start));
    }

    /**
     * Returns the start of the hold according to the probes of the managers' Raft ports, which detect a loss sooner
     * than Docker does. Returns empty until all other survivors report the loss, because one of them may have a newer
     * Raft state.
     */
    private static Optional<Moment> holdStartByProbes(World world) {
        List<Manager> otherManagers = world.membership().others();
        List<Moment> lossTimes = new ArrayList<>();
        for (Manager manager : otherManagers) {
            Optional<Moment> lostAt = unreachableSince(manager, world);
            if (lostAt.isPresent()) {
                lossTimes.add(lostAt.get());
            } else if (!reportsNoLeader(manager, world)) {
                return Optional.empty();
            }
        }
        if (lossTimes.isEmpty()) {
            return Optional.empty();
        }
        Moment quorumLost = Moment.later(Collections.max(lossTimes), lastSignOfQuorum(world));

        // A MASTER's request to heal restarts the hold only if the MASTER could still choose another survivor.
        boolean onlySurvivor = lossTimes.size() == otherManagers.size();
        Optional<Moment> responsibleSince =
                onlySurvivor ? Optional.ofNullable(world.role().masterSince()) : Healers.since(world);
        // The loss itself moves the VIP. Only a later move shows that the network has changed again.
        Optional<Moment> laterMove = responsibleSince.filter(time -> !quorumLost.isWithin(DETECTION_DELAY, time));
        return Optional.of(laterMove.orElse(quorumLost));
    }

    private static Optional<Moment> unreachableSince(Manager manager, World world) {
        Moment firstFailedProbe = Evidence.sighting(manager, world)
                .map(Sightings.Sighting::silentSince)
                .orElse(null);
        if (firstFailedProbe == null) {
            return Optional.empty();
        }
        Moment lastReport = world.hosts().of(manager).map(Hosts.Host::heard).orElse(firstFailedProbe);
        Moment earliest = Moment.earlier(firstFailedProbe, lastReport);
        // A manager can outlive its agent, so the agent's last report counts only if a probe failed right after it.
        return Optional.of(earliest.isWithin(DETECTION_DELAY, firstFailedProbe) ? earliest : firstFailedProbe);
    }

    private static boolean reportsNoLeader(Manager manager, World world) {
        return world.hosts()
                .of(manager)
                .filter(host -> host.report().state() == SwarmState.NO_LEADER)
                .isPresent();
    }

    /**
     * Returns when the wait for a leader began. If it began with Docker's last report of a leader, the time is moved
     * back by {@link #ELECTION_TIMEOUT}, because that leader may already have lost its quorum.
     */
    private static Moment lastSignOfQuorum(World world) {
        Moment waitingSince = world.timers().waiting().since();
        return waitingSince.equals(world.engine().leaderSeen()) ? waitingSince.minus(ELECTION_TIMEOUT) : waitingSince;
    }
}
