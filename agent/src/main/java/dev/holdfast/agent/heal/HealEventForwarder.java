package dev.holdfast.agent.heal;

import dev.holdfast.agent.status.Timeline;
import dev.holdfast.agent.track.LatestSwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.Following;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.loop.HealListener;
import java.util.function.Consumer;

/** Passes Swarm snapshots to the trackers, and healing's decisions to the timeline. */
public final class HealEventForwarder implements HealListener {

    private final LatestSwarmSnapshot polls;
    private final Timeline timeline;
    private final Consumer<Following> addresses;

    public HealEventForwarder(LatestSwarmSnapshot polls, Timeline timeline, Consumer<Following> addresses) {
        this.addresses = addresses;
        this.polls = polls;
        this.timeline = timeline;
    }

    @Override
    public void followed(Following latest) {
        addresses.accept(latest);
    }

    @Override
    public void round(Round round) {
        SwarmSnapshot seen = round.world().engine().snapshot();
        if (seen != null) {
            polls.polled(seen, round.world().memory().everInSwarm());
        }
    }

    @Override
    public void stateChanged(SwarmSnapshot snapshot) {
        timeline.add(
                Timeline.Kind.SWARM,
                "",
                snapshot.state().name(),
                snapshot.fault() == null ? "" : snapshot.fault().label(),
                snapshot.detail());
    }

    @Override
    public void decided(Rules rule, Plan plan) {
        if (rule == Rules.FORCE) {
            timeline.add(Timeline.Kind.HEALING, "", plan.kind(), plan.reasonLabel(), plan.explanation());
        }
    }

    @Override
    public void acted(History.Entry entry) {
        if (entry.wasMade() && entry.action() == Action.FORCE) {
            timeline.add(Timeline.Kind.HEALING, "", "forced", entry.result().label(), entry.answer());
        }
    }
}
