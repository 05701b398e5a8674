package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The latest answer to each question that is still needed.
 *
 * @param changes when the engine last reported each kind of change
 */
public record Answers(Map<Question.Key, Timed<?>> all, Map<Question.Change, Moment> changes) {

    static final Answers NONE = new Answers(Map.of(), Map.of());

    /** {@return the answer; empty until the first one arrives} */
    @SuppressWarnings("unchecked")
    public <T> Optional<Timed<T>> to(Question<T> question) {
        return Optional.ofNullable((Timed<T>) all.get(question.key()));
    }

    /** {@return whether an event since that moment may have changed the answer} */
    public boolean hasChangedSince(Question<?> question, Moment then) {
        for (var change : changes.entrySet()) {
            if (question.dependsOn(change.getKey()) && then.isBefore(change.getValue())) {
                return true;
            }
        }
        return false;
    }

    Answers after(Observation seen) {
        return switch (seen) {
            case Observation.Answered<?> answer -> with(answer);
            case Observation.Changed(Question.Change change, Moment at) -> {
                Map<Question.Change, Moment> next = new HashMap<>(changes);
                next.put(change, at);
                yield new Answers(all, Collections.unmodifiableMap(next));
            }
            case Observation.Planned planned
            when !planned.needed().containsAll(all.keySet()) -> {
                Map<Question.Key, Timed<?>> next = new HashMap<>(all);
                next.keySet().retainAll(planned.needed());
                yield new Answers(Collections.unmodifiableMap(next), changes);
            }
            default -> this;
        };
    }

    private Answers with(Observation.Answered<?> answer) {
        Timed<?> before = all.get(answer.question().key());
        if (before != null && answer.asked().isBefore(before.asked())) {
            return this;
        }
        Moment since = before != null && before.value().equals(answer.value()) ? before.since() : answer.seen();
        Map<Question.Key, Timed<?>> next = HashMap.newHashMap(all.size() + 1);
        all.forEach(next::put);
        next.put(answer.question().key(), new Timed<>(answer.value(), answer.asked(), answer.seen(), since));
        return new Answers(Collections.unmodifiableMap(next), changes);
    }
}
