package dev.holdfast.agent.cluster.heal;

import dev.holdfast.agent.failover.track.LatestSwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.AddressTracking;
import dev.holdfast.swarm.loop.HealListener;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Forwards the events of the reconciler, the control loop of self-healing, to the rest of the agent. Swarm snapshots go
 * to {@link LatestSwarmSnapshot}, where the trackers read them. Finished actions, and the ratings of how well this host
 * can serve each VIP, go to the given consumers.
 */
public final class HealEventForwarder implements HealListener {

    private final LatestSwarmSnapshot latestSnapshot;

    private final Consumer<AddressTracking> addressListener;
    private final Consumer<ActionHistory.Entry> actionListener;

    public HealEventForwarder(
            LatestSwarmSnapshot latestSnapshot,
            Consumer<AddressTracking> addressListener,
            Consumer<ActionHistory.Entry> actionListener) {
        this.actionListener = actionListener;
        this.addressListener = addressListener;
        this.latestSnapshot = latestSnapshot;
    }

    @Override
    public void onActionEnded(ActionHistory.Entry entry) {
        actionListener.accept(entry);
    }

    @Override
    public void onAddressesAssessed(AddressTracking latest) {
        addressListener.accept(latest);
    }

    @Override
    public void onRoundCompleted(Round round) {
        Optional<SwarmSnapshot> snapshot = round.world().docker().snapshot();
        // A forced recovery disrupts Docker on purpose, for example by restarting it. Hide that from the trackers, so
        // that this host keeps its VIP.
        if (snapshot.isPresent() && !Recovery.shouldKeepVip(round.world())) {
            latestSnapshot.update(
                    snapshot.get(), round.world().persistentState().everInSwarm());
        }
    }
}
