package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.World;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A force stops every service container of this host for half a minute. So wait up to {@code patience} if no stopped service needs a leader, or if a
 * host that left on purpose may return. If no service runs, a force interrupts nothing.
 */
final class WorthTheOutage implements OverridableCondition {

    @Override
    public String sentence() {
        return "A service has stopped that only a leader can start again, or the other managers had enough time to return.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        if (!world.engine().is(SwarmState.NO_LEADER)) {
            return null;
        }
        Outage outage = Outage.of(world, world.engine().leaderSeen());
        List<String> expected = outage.expectedBack();
        Moment since = world.timers().waiting().since();
        if (!expected.isEmpty()) {
            // A MASTER that leaves on purpose gets the whole time, even if this host lost the leader long ago.
            since = Moment.later(since, Healers.since(world).orElse(since));
        }
        Moment until = since.plus(world.settings().heal().patience());
        if (!world.now().isBefore(until)) {
            return null;
        }
        if (!expected.isEmpty()) {
            return new Plan.Wait(Reason.EXPECTED_BACK, String.join(", ", expected), until);
        }
        return (outage.running() == 0 && outage.here() == 0) || outage.needsLeader()
                ? null
                : new Plan.Wait(Reason.SERVICES_RUN, outage.text() + describeSilentManagers(world), until);
    }

    private static String describeSilentManagers(World world) {
        String names = Manager.names(world.membership().others().stream()
                .filter(manager -> !Evidence.answers(manager, world))
                .toList());
        return names.isEmpty() ? "" : "; waiting for " + names;
    }
}
