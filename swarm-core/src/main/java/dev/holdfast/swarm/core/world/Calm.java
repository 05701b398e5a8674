package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Records since when the Swarm's nodes and services have been unchanged. A change takes a while to reach every
 * Docker daemon, so service checks wait until the Swarm has been stable for some time.
 *
 * @param nodes the ids of the ready nodes; empty while there is no leader
 * @param specs the id and replica count of each service. A rolling update also restarts this timer; a placement
 *     constraint added by Holdfast does not
 * @param serving the ids of the services that have a running task
 */
public record Calm(Timed<Set<String>> nodes, Timed<Set<String>> specs, Timed<Set<String>> serving) {

    static Calm start(Moment now) {
        return new Calm(Timed.at(now, Set.of()), Timed.at(now, Set.of()), Timed.at(now, Set.of()));
    }

    Calm after(Observation observation, World world) {
        Moment now = world.now();
        if (observation.answerTo(new Question.Poll()).isPresent()) {
            Set<String> ready =
                    world.engine().withLeader().map(SwarmSnapshot::readyNodes).orElse(Set.of());
            return new Calm(advance(nodes, ready, now), specs, serving);
        }
        Workload workload = observation
                .answerTo(new Question.Services())
                .flatMap(completed -> world.value(completed.question()))
                .orElse(null);
        if (workload == null) {
            return this;
        }
        Set<String> counts = workload.services().stream()
                .map(service -> service.id() + " " + service.replicas())
                .collect(Collectors.toSet());
        Set<String> running = workload.tasks().stream()
                .filter(SwarmTask::isRunning)
                .map(SwarmTask::serviceId)
                .collect(Collectors.toSet());
        boolean updating = workload.services().stream().anyMatch(SwarmService::changing);
        return new Calm(
                nodes, updating ? Timed.at(now, counts) : advance(specs, counts, now), advance(serving, running, now));
    }

    /** Returns the new value, keeping the previous "unchanged since" time if the value is the same. */
    private static <T> Timed<T> advance(Timed<T> previous, T value, Moment now) {
        return new Timed<>(value, now, now, previous.value().equals(value) ? previous.since() : now);
    }
}
