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
 * Since when the Swarm has not changed. A change takes a while to reach all engines.
 *
 * @param nodes the ids of the ready nodes; none without a leader
 * @param specs the services and their sizes. An update of tasks is a change too, but a pin is not
 * @param serving the ids of the services that have a running task
 */
public record Calm(Timed<Set<String>> nodes, Timed<Set<String>> specs, Timed<Set<String>> serving) {

    static Calm start(Moment now) {
        return new Calm(Timed.at(now, Set.of()), Timed.at(now, Set.of()), Timed.at(now, Set.of()));
    }

    Calm after(Observation seen, World world) {
        Moment now = world.now();
        if (seen.answerTo(new Question.Poll()).isPresent()) {
            Set<String> ready =
                    world.engine().withLeader().map(SwarmSnapshot::readyNodes).orElse(Set.of());
            return new Calm(next(nodes, ready, now), specs, serving);
        }
        Workload all = seen.answerTo(new Question.Services())
                .flatMap(answer -> world.value(answer.question()))
                .orElse(null);
        if (all == null) {
            return this;
        }
        Set<String> sizes = all.services().stream()
                .map(service -> service.id() + " " + service.replicas())
                .collect(Collectors.toSet());
        Set<String> running = all.tasks().stream()
                .filter(SwarmTask::isRunning)
                .map(SwarmTask::serviceId)
                .collect(Collectors.toSet());
        boolean updating = all.services().stream().anyMatch(SwarmService::changing);
        return new Calm(nodes, updating ? Timed.at(now, sizes) : next(specs, sizes, now), next(serving, running, now));
    }

    private static <T> Timed<T> next(Timed<T> before, T value, Moment now) {
        return new Timed<>(value, now, now, before.value().equals(value) ? before.since() : now);
    }
}
