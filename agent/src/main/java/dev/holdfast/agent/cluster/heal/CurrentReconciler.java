package dev.holdfast.agent.cluster.heal;

import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.loop.Reconciler;
import java.util.Optional;

/**
 * Publishes the {@link Reconciler} that is running. There is none while Swarm support is disabled, and a reload may
 * replace it. Only {@link SwarmSupervisor} writes it. Any thread may read it, and reading never blocks.
 */
public final class CurrentReconciler {
    private volatile Optional<Reconciler> reconciler = Optional.empty();

    public Optional<Reconciler> get() {
        return reconciler;
    }

    /** Returns everything that the reconciler knows at this moment. */
    public Optional<World> world() {
        return reconciler.map(Reconciler::world);
    }

    void set(Optional<Reconciler> running) {
        reconciler = running;
    }
}
