package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Waits for {@code hold}. The time starts when the leader was lost or this host became MASTER, whichever is later,
 * because a new MASTER means that the network changed. It counts only up to the latest poll.
 */
final class HoldElapsed implements OverridableCondition {

    @Override
    public String sentence() {
        return "There has been no leader for the whole hold time.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        Timed<Engine.Reading> poll = world.engine().poll();
        if (poll == null) {
            return null;
        }
        Moment since = Moment.later(poll.since(), world.timers().waiting().since());
        since = Moment.later(since, Healers.since(world).orElse(since));
        // A force has changed the node, whatever it answered.
        since = Moment.later(
                since,
                world.history().last(Action.FORCE).map(History.Entry::ended).orElse(since));
        Duration hold = world.settings().heal().hold();
        String detail = "for " + Math.max(0, poll.seen().since(since).toSeconds()) + " of " + hold.toSeconds() + " s";
        return since.isWithin(hold, poll.seen()) ? new Plan.Wait(Reason.HOLD, detail, since.plus(hold)) : null;
    }
}
