package dev.holdfast.swarm.core.world.nodes;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Records when the Swarm's nodes and services last changed. A change takes a while to reach every Docker daemon, so
 * service checks wait until the Swarm has been stable for some time.
 *
 * @param readyNodes the ids of the ready nodes; empty while there is no leader
 * @param runningServices the ids of the services that have a running task
 */
public record StableSince(Timed<Set<String>> readyNodes, Timed<Set<String>> runningServices) {

    public static StableSince initial(Timestamp now) {
        return new StableSince(Timed.at(now, Set.of()), Timed.at(now, Set.of()));
    }

    public StableSince update(Observation observation, World world) {
        Timestamp now = world.now();
        if (observation.asResultOf(new Query.PollDocker()).isPresent()) {
            Set<String> ready = world.docker()
                    .snapshotWithLeader()
                    .map(SwarmSnapshot::readyNodeIds)
                    .orElse(Set.of());
            return new StableSince(advance(readyNodes, ready, now), runningServices);
        }
        return observation
                .asResultOf(new Query.ListServices())
                .flatMap(completed -> world.successfulResult(completed.query()))
                .map(workload -> withWorkload(workload, now))
                .orElse(this);
    }

    private StableSince withWorkload(Workload workload, Timestamp now) {

        Set<String> running = workload.tasks().stream()
                .filter(SwarmTask::isRunning)
                .map(SwarmTask::serviceId)
                .collect(Collectors.toSet());
        return new StableSince(readyNodes, advance(runningServices, running, now));
    }

    /** Returns the new value, keeping the previous "unchanged since" time if the value is the same. */
    private static <T> Timed<T> advance(Timed<T> previous, T value, Timestamp now) {
        return new Timed<>(value, now, now, previous.value().equals(value) ? previous.unchangedSince() : now);
    }
}
