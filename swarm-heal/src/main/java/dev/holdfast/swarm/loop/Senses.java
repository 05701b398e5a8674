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

/**
 * Runs the queries that the rules request when they are due, and submits the results to the
 * {@link CurrentWorld}. Each query runs on its own thread, so that a slow one delays no other. Thread-safe.
 */
final class Senses {

    private static final Logger LOG = LoggerFactory.getLogger(Senses.class);

    /** Docker events come in bursts. */
    private static final Duration EVENT_DEBOUNCE = Duration.ofMillis(50);

    /** The poll intervals of an idle cluster are multiples of this period. */
    private static final Duration ALIGNMENT_PERIOD = Duration.ofSeconds(3);

    private final Ports environment;
    private final Sensors sensors;
    private final CurrentWorld world;

    private final Set<Question.Key> inFlight = ConcurrentHashMap.newKeySet();

    private final Map<Question.Key, Attempt> lastAttempts = new ConcurrentHashMap<>();

    private record Attempt(Moment startedAt, Moment endedAt) {}

    Senses(Ports environment, Sensors sensors, CurrentWorld world) {
        this.environment = environment;
        this.sensors = sensors;
        this.world = world;
    }

    /** Starts the due queries without waiting. Returns when the next one is due, but no later than {@code latest}. */
    Moment askWhatIsDue(Round round, Moment latest) {
        Moment next = latest;
        Optional<Moment> deferredUntil = SuspectedLoss.deferRequestsUntil(round.world());
        lastAttempts.keySet().retainAll(round.needs().keySet());
        for (var request : round.needs().entrySet()) {
            Question<?> query = request.getKey().question();
            if (inFlight.contains(request.getKey())) {
                continue;
            }
            Moment due = dueTime(query, request.getValue(), round.world());
            if (deferredUntil.isPresent() && query.usesControlPlane()) {
                due = Moment.later(due, deferredUntil.get());
            }
            if (round.world().now().isBefore(due)) {
                next = Moment.earlier(next, due);
            } else {
                inFlight.add(query.key());
                environment.threads().start(() -> runInBackground(query, round.world()));
            }
        }
        return next;
    }

    private Moment dueTime(Question<?> query, Duration interval, World snapshot) {
        Timed<?> result = snapshot.answers().to(query).orElse(null);
        Attempt last = lastAttempts.get(query.key());
        if (last != null && (result == null || result.asked().isBefore(last.startedAt()))) {
            // Either the result has not reached this snapshot of the world yet, or the sensor threw an exception.
            return last.endedAt().plus(interval);
        }
        if (result == null
                || snapshot.history().hasChangedSince(result.asked())
                || !result.seen().isFresh(interval, snapshot.now())) {
            return snapshot.now();
        }
        Moment regular = align(result.seen().plus(interval), interval, snapshot);
        if (!snapshot.answers().hasChangedSince(query, result.asked())) {
            return regular;
        }
        // An event makes the query due early. However many events arrive, it runs at most a third of the time.
        Duration lastRunTime = result.seen().since(result.asked());
        Duration cooldown = lastRunTime.multipliedBy(2).plus(EVENT_DEBOUNCE);
        return Moment.earlier(regular, result.seen().plus(cooldown));
    }

    /** Rounds the due time down to a common grid, so that queries run together and trigger fewer rounds. */
    private static Moment align(Moment due, Duration interval, World snapshot) {
        if (interval.toNanos() % ALIGNMENT_PERIOD.toNanos() != 0) {
            return due;
        }
        long offsetNanos = due.since(snapshot.timers().started()).toNanos() % ALIGNMENT_PERIOD.toNanos();
        return due.minus(Duration.ofNanos(offsetNanos));
    }

    private void runInBackground(Question<?> query, World snapshot) {
        Moment startedAt = environment.clock().moment();
        Observation.Answered<?> result = null;
        try {
            result = sensors.ask(query, snapshot);
        } catch (RuntimeException e) {
            if (!Thread.currentThread().isInterrupted()) {
                LOG.error("Swarm: the sensor {} failed", query.getClass().getSimpleName(), e);
            }
        } finally {
            lastAttempts.put(
                    query.key(), new Attempt(startedAt, environment.clock().moment()));
            inFlight.remove(query.key());
        }
        if (result != null) {
            submit(result);
        }
    }

    /** Runs a query immediately and waits for its result. */
    <T> T ask(Question<T> query) {
        Observation.Answered<T> result = sensors.ask(query, world.get());
        submit(result);
        return result.value();
    }

    /** Runs the queries in parallel and waits for all results. */
    void askAll(List<Question<?>> queries) {
        var _ = environment.threads().<Question<?>, Object>map(queries, query -> ask(query));
    }

    /** Discards the result of an interrupted sensor, which would wrongly report everything as unreachable. */
    private void submit(Observation.Answered<?> result) {
        if (!Thread.currentThread().isInterrupted()) {
            world.tell(result);
        }
    }

    KeptSpecs keptSpecs() {
        return sensors.keptSpecs();
    }
}
