package dev.holdfast.swarm.core.world.queries;

import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The {@link World}'s cache of the latest result of each {@link Query}. A result is evicted as soon as a
 * reconciliation round no longer requests its query.
 *
 * @param byQuery the results, with their timestamps
 * @param lastEvents when Docker last sent an event of each type
 */
public record QueryResults(Map<Query.Key, Timed<?>> byQuery, Map<Query.EventType, Timestamp> lastEvents) {

    public static final QueryResults EMPTY = new QueryResults(Map.of(), Map.of());

    /** Returns the latest result of the query, or empty if none has arrived yet. */
    @SuppressWarnings("unchecked")
    public <T> Optional<Timed<T>> get(Query<T> query) {
        return Optional.ofNullable((Timed<T>) byQuery.get(query.key()));
    }

    /** Returns whether the latest result of the query has this value. That is false if none has arrived yet. */
    public <T> boolean is(Query<T> query, T value) {
        Timed<?> result = byQuery.get(query.key());
        return result != null && result.value().equals(value);
    }

    /** Returns whether Docker has sent an event after {@code time} that may have changed the query's result. */
    public boolean hasEventSince(Query<?> query, Timestamp time) {
        for (var event : lastEvents.entrySet()) {
            if (query.dependsOn(event.getKey()) && time.isBefore(event.getValue())) {
                return true;
            }
        }
        return false;
    }

    public QueryResults update(Observation observation) {
        return switch (observation) {
            case Observation.QueryCompleted<?> completed -> withResult(completed);
            case Observation.DockerEvent(Query.EventType type, Timestamp at) -> {
                Map<Query.EventType, Timestamp> updated = new HashMap<>(lastEvents);
                updated.put(type, at);
                yield new QueryResults(byQuery, Collections.unmodifiableMap(updated));
            }
            case Observation.RoundCompleted round
            when !round.activeQueries().containsAll(byQuery.keySet()) -> {
                Map<Query.Key, Timed<?>> updated = new HashMap<>(byQuery);
                updated.keySet().retainAll(round.activeQueries());
                yield new QueryResults(Collections.unmodifiableMap(updated), lastEvents);
            }
            default -> this;
        };
    }

    /** Stores the result, unless the cache already has the result of a later request. */
    private QueryResults withResult(Observation.QueryCompleted<?> completed) {
        Timed<?> previous = byQuery.get(completed.query().key());
        if (previous != null && completed.requestedAt().isBefore(previous.requestedAt())) {
            return this;
        }
        // An unchanged result keeps its instance, and with it the facts that have been derived from it.
        Timed<?> first = previous != null && previous.value().equals(completed.value())
                ? previous
                : Timed.at(completed.receivedAt(), completed.value());
        Map<Query.Key, Timed<?>> updated = HashMap.newHashMap(byQuery.size() + 1);
        byQuery.forEach(updated::put);
        updated.put(
                completed.query().key(),
                new Timed<>(first.value(), completed.requestedAt(), completed.receivedAt(), first.unchangedSince()));
        return new QueryResults(Collections.unmodifiableMap(updated), lastEvents);
    }
}
