package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The {@link World}'s cache of the latest result of each {@link Question}. A result is evicted as soon as a
 * reconciliation round no longer requests its query.
 *
 * @param all the results, with their timestamps
 * @param changes when Docker last sent an event of each type
 */
public record Answers(Map<Question.Key, Timed<?>> all, Map<Question.Change, Moment> changes) {

    static final Answers NONE = new Answers(Map.of(), Map.of());

    /** Returns the latest result of the query, or empty if none has arrived yet. */
    @SuppressWarnings("unchecked")
    public <T> Optional<Timed<T>> to(Question<T> query) {
        return Optional.ofNullable((Timed<T>) all.get(query.key()));
    }

    /** Returns whether Docker has sent an event after {@code time} that may have changed the query's result. */
    public boolean hasChangedSince(Question<?> query, Moment time) {
        for (var event : changes.entrySet()) {
            if (query.dependsOn(event.getKey()) && time.isBefore(event.getValue())) {
                return true;
            }
        }
        return false;
    }

    Answers after(Observation observation) {
        return switch (observation) {
            case Observation.Answered<?> completed -> withResult(completed);
            case Observation.Changed(Question.Change type, Moment at) -> {
                Map<Question.Change, Moment> updated = new HashMap<>(changes);
                updated.put(type, at);
                yield new Answers(all, Collections.unmodifiableMap(updated));
            }
            case Observation.Planned round
            when !round.needed().containsAll(all.keySet()) -> {
                Map<Question.Key, Timed<?>> updated = new HashMap<>(all);
                updated.keySet().retainAll(round.needed());
                yield new Answers(Collections.unmodifiableMap(updated), changes);
            }
            default -> this;
        };
    }

    /** Stores the result, unless the cache already has the result of a later request. */
    private Answers withResult(Observation.Answered<?> completed) {
        Timed<?> previous = all.get(completed.question().key());
        if (previous != null && completed.asked().isBefore(previous.asked())) {
            return this;
        }
        Moment unchangedSince =
                previous != null && previous.value().equals(completed.value()) ? previous.since() : completed.seen();
        Map<Question.Key, Timed<?>> updated = HashMap.newHashMap(all.size() + 1);
        all.forEach(updated::put);
        updated.put(
                completed.question().key(),
                new Timed<>(completed.value(), completed.asked(), completed.seen(), unchangedSince));
        return new Answers(Collections.unmodifiableMap(updated), changes);
    }
}
