package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Schedules the checks of published ports and overlay networks that {@link ServiceHealth} evaluates. The checks
 * open real connections, so they run often only after a change or while they fail, and rarely otherwise.
 */
public final class CheckSchedule {

    /** The queries that make up one complete check. */
    public static final List<Question<?>> QUESTIONS =
            List.of(new Question.Networks(), new Question.LivingNodes(), new Question.Clients());

    /** Time for a change to propagate to all Docker daemons. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(15);

    /** While a check fails, its interval is the time since the nodes last changed, divided by this number. */
    private static final int BACKOFF_DIVISOR = 4;

    private static final Duration MAX_RECHECK_INTERVAL = Duration.ofMinutes(1);
    private static final Duration FAST_INTERVAL = Duration.ofSeconds(5);

    /** Interval while all checks pass. A short partition can go unnoticed and still break DNS and overlay networks. */
    private static final Duration IDLE_INTERVAL = Duration.ofMinutes(10);

    private CheckSchedule() {}

    /** Returns the queries to poll now, each with its interval. A worker checks only its own gossip port. */
    public static List<Need> needs(World world) {
        SwarmSnapshot snapshot = world.engine().withLeader().orElse(null);
        if (snapshot == null && !world.engine().is(SwarmState.WORKER)) {
            return List.of();
        }
        List<Need> requests = new ArrayList<>();
        boolean gossipPortOpen = world.answer(new Question.Listens()).orElse(false);
        requests.add(new Need(new Question.Listens(), gossipPortOpen ? SETTLE_TIME : FAST_INTERVAL));
        Duration nodesStableFor =
                world.now().since(world.timers().calm().nodes().since());
        // The checks pause after a change of the nodes, which also discards their stale results.
        if (snapshot != null && nodesStableFor.compareTo(SETTLE_TIME) >= 0) {
            Duration interval = hasFault(world, snapshot) ? recheckInterval(nodesStableFor) : IDLE_INTERVAL;
            QUESTIONS.forEach(
                    query -> requests.add(new Need(query, isOutdated(query, world) ? FAST_INTERVAL : interval)));
        }
        return List.copyOf(requests);
    }

    private static Duration recheckInterval(Duration nodesStableFor) {
        long seconds = nodesStableFor.toSeconds() / BACKOFF_DIVISOR;
        return Duration.ofSeconds(Math.clamp(seconds, SETTLE_TIME.toSeconds(), MAX_RECHECK_INTERVAL.toSeconds()));
    }

    private static boolean hasFault(World world, SwarmSnapshot snapshot) {
        return world.value(new Question.Networks()).isEmpty()
                || !NetworkCheck.of(world, snapshot).stream().allMatch(CheckResult::good)
                || world.value(new Question.Clients())
                        .map(checks -> checks.stream().anyMatch(check -> !check.good()))
                        .orElse(true);
    }

    /** Returns whether the set of running services has changed and settled since the query last ran. */
    private static boolean isOutdated(Question<?> query, World world) {
        Moment settledAt = world.timers().calm().serving().since().plus(SETTLE_TIME);
        return !world.now().isBefore(settledAt) && hasNotRunSince(query, settledAt, world);
    }

    private static boolean hasNotRunSince(Question<?> query, Moment time, World world) {
        return world.answers()
                .to(query)
                .map(result -> result.asked().isBefore(time))
                .orElse(true);
    }
}
