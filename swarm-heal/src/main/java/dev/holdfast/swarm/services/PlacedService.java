package dev.holdfast.swarm.services;

import java.util.Map;

/**
 * A replicated service and where its tasks are.
 *
 * @param running how many tasks run, by node id
 * @param ended raft's index of the latest change of a task that has ended, by node id
 */
public record PlacedService(SwarmService service, Map<String, Integer> running, Map<String, Long> ended) {

    public PlacedService {
        running = Map.copyOf(running);
        ended = Map.copyOf(ended);
    }
}
