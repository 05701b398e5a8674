package dev.holdfast.agent.heal;

import dev.holdfast.agent.track.LatestSwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.world.Following;
import dev.holdfast.swarm.loop.HealListener;
import java.util.function.Consumer;

/** Passes Swarm snapshots to the trackers, and tells the addresses where their services are. */
public final class HealEventForwarder implements HealListener {

    private final LatestSwarmSnapshot polls;

    private final Consumer<Following> addresses;

    public HealEventForwarder(LatestSwarmSnapshot polls, Consumer<Following> addresses) {
        this.addresses = addresses;
        this.polls = polls;
    }

    @Override
    public void followed(Following latest) {
        addresses.accept(latest);
    }

    @Override
    public void round(Round round) {
        SwarmSnapshot seen = round.world().engine().snapshot();
        if (seen != null && !Recovery.keepsAddress(round.world())) {
            polls.polled(seen, round.world().memory().everInSwarm());
        }
    }
}
