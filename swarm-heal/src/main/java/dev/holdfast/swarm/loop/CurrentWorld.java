package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.sense.Ports;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Holds the latest {@link World}. Thread-safe. */
final class CurrentWorld {

    private final Ports ports;
    private final Runnable wake;
    private final HealListener listener;
    private final Queue<Observation> inbox = new ConcurrentLinkedQueue<>();
    private World world;

    CurrentWorld(World first, Ports ports, Runnable wake, HealListener listener) {
        this.listener = listener;
        this.world = first;
        this.ports = ports;
        this.wake = wake;
    }

    /** Takes an observation and asks for a round. Never blocks. */
    void tell(Observation seen) {
        inbox.add(seen);
        wake.run();
    }

    /** Takes an observation that needs no round. */
    synchronized void apply(Observation seen) {
        try {
            world = world.after(seen);
        } catch (RuntimeException e) {
            // Any thread may be here, also one with a call to make.
            listener.failed(e);
        }
    }

    /** {@return the world of this moment, with all that was told} */
    World get() {
        Hosts hosts = ports.peers().hosts();
        synchronized (this) {
            apply(new Observation.Tick(ports.clock().moment(), hosts));
            for (Observation seen = inbox.poll(); seen != null; seen = inbox.poll()) {
                apply(seen);
            }
            return world;
        }
    }
}
