package dev.holdfast.agent.cluster.heal;

import dev.holdfast.agent.failover.track.LatestSwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.world.AddressTracking;
import dev.holdfast.swarm.loop.HealListener;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Forwards the results of each reconciliation round to the VRRP side of the agent: the Swarm's state to the
 * health trackers, and the ratings of service addresses to the given consumer.
 */
public final class HealEventForwarder implements HealListener {

    private final LatestSwarmSnapshot latestSnapshot;

    private final Consumer<AddressTracking> addressListener;

    public HealEventForwarder(LatestSwarmSnapshot latestSnapshot, Consumer<AddressTracking> addressListener) {
        this.addressListener = addressListener;
        this.latestSnapshot = latestSnapshot;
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
            latestSnapshot.update(snapshot.get(), round.world().persistentState().everInSwarm());
        }
    }
}
