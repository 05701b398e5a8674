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
 * Forwards the healer's events to the rest of the agent: the Swarm's state to the health trackers, and the ratings
 * of service addresses and the ended actions to the given consumers.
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
        // After --force-new-cluster, the healer disrupts Docker on purpose, for example by restarting it. Hide that
        // from the trackers, so that the host keeps its virtual address.
        if (snapshot.isPresent() && !Recovery.shouldKeepVip(round.world())) {
            latestSnapshot.update(
                    snapshot.get(), round.world().persistentState().everInSwarm());
        }
    }
}
