package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.SuspectedLoss;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.sense.KeptSpecs;
import dev.holdfast.swarm.sense.Ports;
import dev.holdfast.swarm.sense.Sensors;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks each question when it is due, each on a thread of its own, so that a slow answer delays no other. Thread-safe. */
final class Senses {

    private static final Logger LOG = LoggerFactory.getLogger(Senses.class);

    /** Events come in bursts. */
    private static final Duration PAUSE_FOR_EVENTS = Duration.ofMillis(50);

    /** The pauses of a quiet day are multiples of this. */
    private static final Duration BEAT = Duration.ofSeconds(3);

    private final Ports ports;
    private final Sensors sensors;
    private final CurrentWorld world;

    /** The questions that are being asked, and when each of the others was last done with. */
    private final Set<Question.Key> open = ConcurrentHashMap.newKeySet();

    private final Map<Question.Key, Try> done = new ConcurrentHashMap<>();

    private record Try(Moment begun, Moment ended) {}

    Senses(Ports ports, Sensors sensors, CurrentWorld world) {
        this.ports = ports;
        this.sensors = sensors;
        this.world = world;
    }

    /** Starts what is due, and does not wait. {@return when the next question is due, or {@code latest}} */
    Moment askWhatIsDue(Round round, Moment latest) {
        Moment next = latest;
        Optional<Moment> deferred = SuspectedLoss.deferRequestsUntil(round.world());
        done.keySet().retainAll(round.needs().keySet());
        for (var need : round.needs().entrySet()) {
            Question<?> question = need.getKey().question();
            if (open.contains(need.getKey())) {
                continue;
            }
            Moment due = due(question, need.getValue(), round.world());
            if (deferred.isPresent() && question.usesControlPlane()) {
                due = Moment.later(due, deferred.get());
            }
            if (round.world().now().isBefore(due)) {
                next = Moment.earlier(next, due);
            } else {
                open.add(question.key());
                ports.threads().start(() -> askInBackground(question, round.world()));
            }
        }
        return next;
    }

    private Moment due(Question<?> question, Duration every, World known) {
        Timed<?> answer = known.answers().to(question).orElse(null);
        Try last = done.get(question.key());
        if (last != null && (answer == null || answer.asked().isBefore(last.begun()))) {
            // Its answer is newer than this world, or its sensor has failed.
            return last.ended().plus(every);
        }
        if (answer == null
                || known.history().hasChangedSince(answer.asked())
                || !answer.seen().isFresh(every, known.now())) {
            return known.now();
        }
        Moment regular = onTheBeat(answer.seen().plus(every), every, known);
        // However many events come, a question is open for a third of the time at most.
        return known.answers().hasChangedSince(question, answer.asked())
                ? Moment.earlier(
                        regular,
                        answer.seen()
                                .plus(answer.seen()
                                        .since(answer.asked())
                                        .multipliedBy(2)
                                        .plus(PAUSE_FOR_EVENTS)))
                : regular;
    }

    /** Never later. Questions that are asked together share their rounds. */
    private static Moment onTheBeat(Moment due, Duration every, World known) {
        return every.toNanos() % BEAT.toNanos() == 0
                ? due.minus(Duration.ofNanos(due.since(known.timers().started()).toNanos() % BEAT.toNanos()))
                : due;
    }

    private void askInBackground(Question<?> question, World known) {
        Moment begun = ports.clock().moment();
        Observation.Answered<?> answer = null;
        try {
            answer = sensors.ask(question, known);
        } catch (RuntimeException e) {
            if (!Thread.currentThread().isInterrupted()) {
                LOG.error("Swarm: the sensor {} failed", question.getClass().getSimpleName(), e);
            }
        } finally {
            done.put(question.key(), new Try(begun, ports.clock().moment()));
            open.remove(question.key());
        }
        if (answer != null) {
            tell(answer);
        }
    }

    /** Asks now, and waits for the answer. */
    <T> T ask(Question<T> question) {
        Observation.Answered<T> answer = sensors.ask(question, world.get());
        tell(answer);
        return answer.value();
    }

    /** Asks them all at the same time, and waits for the answers. */
    void askAll(List<Question<?>> questions) {
        var _ = ports.threads().<Question<?>, Object>map(questions, question -> ask(question));
    }

    /** An interrupted sensor finds everything silent. */
    private void tell(Observation.Answered<?> answer) {
        if (!Thread.currentThread().isInterrupted()) {
            world.tell(answer);
        }
    }

    KeptSpecs keptSpecs() {
        return sensors.keptSpecs();
    }
}
