package dev.holdfast.agent;

import dev.holdfast.agent.status.Timeline;
import dev.holdfast.agent.track.LatestSwarmSnapshot;
import dev.holdfast.swarm.HealListener;
import dev.holdfast.swarm.SwarmHealer;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.journal.ForceResult;

/** Passes Swarm snapshots to the trackers, and healing's decisions to the timeline. */
final class HealEventForwarder implements HealListener {
    private final LatestSwarmSnapshot polls;
    private final Timeline timeline;

    HealEventForwarder(LatestSwarmSnapshot polls, Timeline timeline) {
        this.polls = polls;
        this.timeline = timeline;
    }

    @Override
    public void polled(SwarmHealer.Poll poll) {
        polls.polled(poll.snapshot(), poll.everInSwarm());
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
    public void decided(Plan plan) {
        timeline.add(Timeline.Kind.HEALING, "", plan.kind(), plan.reasonLabel(), plan.explanation());
    }

    @Override
    public void forced(ForceResult result, String detail) {
        timeline.add(Timeline.Kind.HEALING, "", "forced", result.label(), detail);
    }
}
