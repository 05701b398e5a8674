package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.leader.SuspectedQuorumLoss;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.sense.HealEnvironment;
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
 * {@link CurrentWorld}. A query is due when its poll interval has passed, when an operation has made its result
 * obsolete, or shortly after a relevant Docker event. Each query runs on its own thread, so that a slow one
 * delays no other.
 *
 * <p>To save CPU time on an idle cluster, queries are aligned so that they run together. Intervals that are a multiple
 * of {@link #ALIGNMENT_PERIOD} share that grid. The <em>routine</em> port probe has its own grid of one second, and its
 * result only triggers a round if it has changed.
 *
 * <p>Only the reconciler's thread calls {@link #startDueQueries}. Any thread may call {@link #run} and
 * {@link #runAll}, which bypass the schedule and so may overlap with a scheduled run of the same query.
 */
final class QueryScheduler {

    private static final Logger LOG = LoggerFactory.getLogger(QueryScheduler.class);

    /** Docker events come in bursts. */
    private static final Duration EVENT_DEBOUNCE = Duration.ofMillis(50);

    /** The poll intervals of an idle cluster are multiples of this period. */
    private static final Duration ALIGNMENT_PERIOD = Duration.ofSeconds(3);

    /**
     * The normal interval of the port probes. While nothing is wrong, their result triggers a round only if it has
     * changed.
     */
    private static final Duration ROUTINE_INTERVAL = Duration.ofSeconds(1);

    private final HealEnvironment environment;
    private final Sensors sensors;
    private final CurrentWorld world;

    /** The scheduled queries that are running, and must not be started again yet. */
    private final Set<Query.Key> inFlight = ConcurrentHashMap.newKeySet();

    /** The last scheduled run of each query, successful or not. It keeps a failing query from running every round. */
    private final Map<Query.Key, Attempt> lastAttempts = new ConcurrentHashMap<>();

    private record Attempt(Timestamp startedAt, Timestamp endedAt) {}

    QueryScheduler(HealEnvironment environment, Sensors sensors, CurrentWorld world) {
        this.environment = environment;
        this.sensors = sensors;
        this.world = world;
    }

    /** Starts the due queries without waiting. Returns when the next one is due, but no later than {@code latest}. */
    Timestamp startDueQueries(Round round, Timestamp latest) {
        Timestamp next = latest;
        // Right after a quorum loss, Docker blocks Swarm requests for 20 s instead of reporting "no leader". If a loss
        // is suspected, such requests therefore wait until Docker has had time to notice it.
        Optional<Timestamp> deferredUntil = SuspectedQuorumLoss.deferRequestsUntil(round.world());
        boolean calm = round.isCalm();
        // Forget the queries that no rule requests anymore.
        lastAttempts.keySet().retainAll(round.pollIntervals().keySet());
        for (var request : round.pollIntervals().entrySet()) {
            Query<?> query = request.getKey().query();
            Duration interval = request.getValue();
            // A routine query is the once-per-second port probe while no rule is acting or waiting. To save CPU time,
            // its result triggers a round only if it has changed.
            boolean routine = calm && query instanceof Query.ProbePublishedPorts && interval.equals(ROUTINE_INTERVAL);
            if (routine) {
                // The result may not trigger a round, so schedule the round for the next probe now.
                next = Timestamp.earlier(
                        next, align(round.world().now().plus(interval), ROUTINE_INTERVAL, round.world()));
            }
            if (inFlight.contains(request.getKey())) {
                continue;
            }
            Timestamp due = dueTime(query, interval, round.world());
            if (routine) {
                due = align(due, ROUTINE_INTERVAL, round.world());
            }
            if (deferredUntil.isPresent() && query.usesControlPlane()) {
                due = Timestamp.later(due, deferredUntil.get());
            }
            if (round.world().now().isBefore(due)) {
                next = Timestamp.earlier(next, due);
            } else {
                inFlight.add(query.key());
                environment.threads().start(() -> runInBackground(query, round.world(), routine));
            }
        }
        return next;
    }

    /** Returns when the query should run next. One that has never run is due at once. */
    private Timestamp dueTime(Query<?> query, Duration interval, World snapshot) {
        Optional<? extends Timed<?>> result = snapshot.queryResults().get(query);
        Attempt lastAttempt = lastAttempts.get(query.key());
        if (lastAttempt != null && isResultMissing(lastAttempt, result)) {
            return lastAttempt.endedAt().plus(interval);
        }
        return result.isEmpty() ? snapshot.now() : refreshTime(query, result.get(), interval, snapshot);
    }

    /** Returns whether the attempt threw an exception, or its result has not reached the world's snapshot yet. */
    private static boolean isResultMissing(Attempt attempt, Optional<? extends Timed<?>> latestResult) {
        return latestResult.isEmpty() || latestResult.get().requestedAt().isBefore(attempt.startedAt());
    }

    /** Returns when a query that already has a result is due again. */
    private static Timestamp refreshTime(Query<?> query, Timed<?> result, Duration interval, World snapshot) {
        Timestamp requestedAt = result.requestedAt();
        Timestamp receivedAt = result.receivedAt();
        boolean predatesLastOperation = snapshot.history().hasChangedSince(requestedAt);
        boolean intervalElapsed = !receivedAt.isFresh(interval, snapshot.now());
        if (predatesLastOperation || intervalElapsed) {
            return snapshot.now();
        }
        Timestamp regular = receivedAt.plus(interval);
        if (interval.toNanos() % ALIGNMENT_PERIOD.toNanos() == 0) {
            regular = align(regular, ALIGNMENT_PERIOD, snapshot);
        }
        if (!snapshot.queryResults().hasEventSince(query, requestedAt)) {
            return regular;
        }
        // An event makes the query due early. Pausing for twice the last run time ensures that even a flood of
        // events keeps the query running at most a third of the time.
        Duration cooldown = receivedAt.since(requestedAt).multipliedBy(2).plus(EVENT_DEBOUNCE);
        return Timestamp.earlier(regular, receivedAt.plus(cooldown));
    }

    /** Rounds the due time down to a common grid, so that queries run together and trigger fewer rounds. */
    private static Timestamp align(Timestamp due, Duration period, World snapshot) {
        long offsetNanos = due.since(snapshot.transientState().startedAt()).toNanos() % period.toNanos();
        return due.minus(Duration.ofNanos(offsetNanos));
    }

    private void runInBackground(Query<?> query, World snapshot, boolean routine) {
        Timestamp startedAt = environment.clock().timestamp();
        Observation.QueryCompleted<?> result = null;
        try {
            result = sensors.run(query, snapshot);
        } catch (RuntimeException e) {
            if (!Thread.currentThread().isInterrupted()) {
                LOG.error("Swarm: query {} failed", query.getClass().getSimpleName(), e);
            }
        } finally {
            lastAttempts.put(
                    query.key(), new Attempt(startedAt, environment.clock().timestamp()));
            inFlight.remove(query.key());
        }
        // Submit last, so that the round that the result triggers no longer finds the query in flight.
        if (result == null) {
            return;
        }
        boolean isUnchangedRoutineResult =
                routine && snapshot.result(query).filter(result.value()::equals).isPresent();
        if (isUnchangedRoutineResult) {
            // This queues the result without triggering a round.
            world.defer(result);
        } else {
            submit(result);
        }
    }

    /** Runs a query immediately and waits for its result. */
    <T> T run(Query<T> query) {
        Observation.QueryCompleted<T> result = sensors.run(query, world.get());
        submit(result);
        return result.value();
    }

    /**
     * Runs the queries in parallel, and returns a private copy of the world with their results. The results are not
     * submitted, because the next round would drop them unless a rule has requested them.
     */
    World runAndGetWorld(List<Query<?>> queries) {
        List<Observation> results =
                environment.threads().<Query<?>, Observation>map(queries, query -> sensors.run(query, world.get()));
        World copy = world.get();
        for (Observation result : results) {
            copy = copy.update(result);
        }
        return copy;
    }

    /** Runs the queries in parallel and waits for all results. */
    void runAll(List<Query<?>> queries) {
        var _ = environment.threads().<Query<?>, Object>map(queries, query -> run(query));
    }

    /** Discards the result of an interrupted sensor, which would wrongly report everything as unreachable. */
    private void submit(Observation.QueryCompleted<?> result) {
        if (!Thread.currentThread().isInterrupted()) {
            world.submit(result);
        }
    }
}
