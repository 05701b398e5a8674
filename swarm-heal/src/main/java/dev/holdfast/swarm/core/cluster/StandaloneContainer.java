package dev.holdfast.swarm.core.cluster;

import java.time.Instant;
import java.util.Optional;

/**
 * A container that belongs to no Swarm service. Holdfast lists these containers before it restarts Docker, to
 * restore their state afterwards.
 *
 * @param startsWithDaemon whether the restart policy may start the container with the daemon, even after
 *     {@code docker stop}
 * @param awaitsNetwork whether the restart policy wants the container to run, but Docker could not attach it to its
 *     overlay network. This is never true of a container that an operator has stopped
 * @param attachTimedOut whether the last start failed because Swarm did not attach the container to its only overlay
 *     network in time. Attaching always times out on a paused or drained node
 * @param startedAt the time of the last start, by the daemon's clock
 * @param autoRemove whether the container was started with {@code --rm}; empty if a journal entry does not say
 */
public record StandaloneContainer(
        String id,
        String name,
        boolean running,
        boolean startsWithDaemon,
        boolean awaitsNetwork,
        boolean attachTimedOut,
        Instant startedAt,
        Optional<Boolean> autoRemove) {
    /** Returns whether the container runs, or would run if its network had been available. */
    public boolean shouldRun() {
        return running || awaitsNetwork;
    }

    /** Returns whether a restart of Docker deletes the container, together with its anonymous volumes. */
    public boolean isDeletedByRestart() {
        return running && autoRemove.orElse(false);
    }
}
