package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.QuarantineTracking;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.sense.HealEnvironment;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;

/**
 * The thread-safe holder of the latest {@link World}, the immutable snapshot of everything that the agent knows. Any
 * thread may submit observations; they are queued, and applied when the world is next read.
 */
final class CurrentWorld {

    private final HealEnvironment environment;
    private final Runnable requestRound;
    private final HealListener listener;
    private final Queue<Observation> pending = new ConcurrentLinkedQueue<>();
    private World world;

    CurrentWorld(World initial, HealEnvironment environment, Runnable requestRound, HealListener listener) {
        this.listener = listener;
        this.world = initial;
        this.environment = environment;
        this.requestRound = requestRound;
    }

    /** Queues an observation and triggers a reconciliation round. Never blocks. */
    void submit(Observation observation) {
        pending.add(observation);
        requestRound.run();
    }

    /** Queues an observation that can wait for the next round. */
    void defer(Observation observation) {
        pending.add(observation);
    }

    /**
     * Returns the current world unchanged if it is younger than {@code maxAge} and no observation is queued. Otherwise
     * behaves like {@link #get}.
     */
    World recent(Duration maxAge) {
        synchronized (this) {
            if (pending.isEmpty()
                    && world.now().isYoungerThan(maxAge, environment.clock().timestamp())) {
                return world;
            }
        }
        return get();
    }

    /** Applies an observation immediately, without triggering a reconciliation round. */
    synchronized void apply(Observation observation) {
        try {
            world = world.update(observation);
        } catch (RuntimeException e) {
            // The exception must not propagate: the caller may be the executor, in the middle of an operation.
            listener.onInternalError(e);
        }
    }

    /** Replaces the quarantine with a function of the world, atomically, and returns the result. */
    synchronized QuarantineTracking updateQuarantine(Function<World, QuarantineTracking> update) {
        QuarantineTracking next = update.apply(world);
        if (!next.equals(world.transientState().quarantine())) {
            apply(new Observation.QuarantineChanged(next));
        }
        return next;
    }

    /** Returns the quarantine without advancing the world. */
    synchronized QuarantineTracking quarantine() {
        return world.transientState().quarantine();
    }

    /** Advances the world to the current time, applies all queued observations, and returns the result. */
    World get() {
        KnownPeers peers = environment.peers().hosts();
        synchronized (this) {
            apply(new Observation.Tick(environment.clock().timestamp(), peers));
            for (Observation observation = pending.poll(); observation != null; observation = pending.poll()) {
                apply(observation);
            }
            return world;
        }
    }
}
