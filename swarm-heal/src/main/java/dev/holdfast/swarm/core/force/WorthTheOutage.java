package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import java.util.List;
import java.util.Optional;

/**
 * Delays a forced recovery that would cost more than it gains, because a forced recovery stops every service container
 * on this host for half a minute.
 *
 * <p>The condition waits up to {@code swarm.heal.patience} in two cases. The first is that a host was stopped on
 * purpose, and so will probably return. The second is that the recovery would interrupt running services without
 * bringing back any service that is down.
 */
final class WorthTheOutage implements OverridableCondition {

    @Override
    public String description() {
        return "A service is down and needs a leader to restart it, or the other managers have had enough time to return.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        // In any other state there is no outage to weigh, and LeaderLost already prevents the forced recovery.
        if (!world.docker().is(SwarmState.NO_LEADER)) {
            return Optional.empty();
        }
        Outage outage = Outage.of(world, world.docker().leaderSeenAt());
        List<String> hostsExpectedBack = outage.expectedBack();
        Timestamp since = world.transientState().leaderWait().since();
        if (!hostsExpectedBack.isEmpty()) {
            // If the previous MASTER was stopped on purpose, count from the takeover, even if this host lost its
            // leader long before.
            since = Timestamp.later(
                    since, HealerSelection.responsibleSince(world).orElse(since));
        }
        Timestamp until = since.plus(world.config().heal().patience());
        boolean patienceElapsed = !world.now().isBefore(until);
        if (patienceElapsed) {
            return Optional.empty();
        }
        if (!hostsExpectedBack.isEmpty()) {
            return Optional.of(new Plan.Wait(Reason.PLANNED_OUTAGE, String.join(", ", hostsExpectedBack), until));
        }
        boolean nothingToInterrupt = outage.runningServices() == 0
                && outage.localContainers().isPresent()
                && outage.localContainers().get() == 0;
        if (nothingToInterrupt || outage.needsLeader()) {
            return Optional.empty();
        }
        return Optional.of(new Plan.Wait(
                Reason.SERVICES_STILL_RUNNING, outage.describe() + describeUnreachableManagers(world), until));
    }

    private static String describeUnreachableManagers(World world) {
        String names = Manager.displayNames(world.membership().others().stream()
                .filter(manager -> !ManagerProbes.isAlive(manager, world))
                .toList());
        return names.isEmpty() ? "" : "; waiting for " + names;
    }
}
