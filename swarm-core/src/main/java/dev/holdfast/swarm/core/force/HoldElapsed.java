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
import org.jspecify.annotations.Nullable;

/**
 * Waits until the lost managers have been silent for {@code hold}, or Docker has reported no leader for that long. The time counts only up
 * to the latest poll. It starts again when this host becomes MASTER, because that means that the network has changed.
 */
final class HoldElapsed implements OverridableCondition {
    /** A loss takes up to this long to move the address and to start the probes. */
    private static final Duration DETECTION_DELAY = Duration.ofSeconds(8);
    /** A leader without a quorum goes on answering for up to this long. */
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(20);

    @Override
    public String sentence() {
        return "The other managers have been gone for the whole hold time.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        Timed<Engine.Reading> poll = world.engine().poll();
        if (poll == null) {
            return null;
        }
        Moment since = Moment.later(poll.since(), world.timers().waiting().since());
        since = Moment.later(since, Healers.since(world).orElse(since));
        since = Moment.earlier(since, silentSince(world).orElse(since));
        // A force has changed the node, whatever it answered.
        since = Moment.later(
                since,
                world.history().last(Action.FORCE).map(History.Entry::ended).orElse(since));
        Duration hold = world.settings().heal().hold();
        String detail = "for " + Math.max(0, poll.seen().since(since).toSeconds()) + " of " + hold.toSeconds() + " s";
        return since.isWithin(hold, poll.seen()) ? new Plan.Wait(Reason.HOLD, detail, since.plus(hold)) : null;
    }

    /** {@return when the lost managers were last heard} Empty until the other survivors have noticed the loss, as one may have a newer copy. */
    private static Optional<Moment> silentSince(World world) {
        List<Moment> times = new ArrayList<>();
        for (Manager manager : world.membership().others()) {
            Optional<Hosts.Host> agent = world.hosts().of(manager);
            Moment probed = Evidence.sighting(manager, world)
                    .map(Sightings.Sighting::silentSince)
                    .orElse(null);
            if (probed != null) {
                // A manager can outlive its agent, so the agent's silence counts only if the probes began right after
                // it.
                Moment heard =
                        Moment.earlier(probed, agent.map(Hosts.Host::heard).orElse(probed));
                times.add(heard.isWithin(DETECTION_DELAY, probed) ? heard : probed);
            } else if (agent.filter(host -> host.report().state() == SwarmState.NO_LEADER)
                    .isEmpty()) {
                return Optional.empty();
            }
        }
        if (times.isEmpty()) {
            return Optional.empty();
        }
        // Being asked to heal restarts the hold only if the MASTER could still choose another survivor.
        boolean alone = times.size() == world.membership().others().size();
        Optional<Moment> responsible = alone ? Optional.ofNullable(world.role().masterSince()) : Healers.since(world);
        Moment waiting = world.timers().waiting().since();
        times.add(waiting.equals(world.engine().leaderSeen()) ? waiting.minus(ELECTION_TIMEOUT) : waiting);
        Moment silent = Collections.max(times);
        // The loss itself moves the address. Only a later move shows that the network has changed again.
        return responsible
                .filter(master -> !silent.isWithin(DETECTION_DELAY, master))
                .or(() -> Optional.of(silent));
    }
}
