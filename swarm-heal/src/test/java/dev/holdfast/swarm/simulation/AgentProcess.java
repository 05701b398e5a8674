package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.Threads;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A simulated operating system process that runs an agent or the agent's watchdog. It gives the production code
 * its threads and its clock on top of {@link VirtualTime}, schedules the reconciliation rounds, and injects
 * crashes. Times are in milliseconds unless a name states otherwise.
 *
 * <p>At most one round is pending at a time. Each round schedules its successor, and {@link #wake} may replace that
 * successor with an earlier round. A killed process never runs again: the {@link SimulatedHost} creates a new one. The
 * watchdog is a helper that pins stateful services in case the agent dies while it forces a new cluster. Its process
 * runs no rounds and never crashes.
 */
final class AgentProcess extends VirtualTime.VirtualProcess implements Threads, HealClock {

    /**
     * Rounds start only at multiples of this period, so that one round sees several query results, as on a busy
     * host.
     */
    private static final long ROUND_PERIOD = 1001;

    /** The shorter period that applies while the agent races with Swarm: after an action, a start or a data move. */
    private static final long FINE_ROUND_PERIOD = 50;

    private static final long FINE_PERIOD_AFTER_ACTION = 6000;
    private static final long FINE_PERIOD_AFTER_MOVE = 6000;
    private static final long FINE_PERIOD_AFTER_START = 1000;

    /** A real agent polls as soon as Docker's event stream ends, so it does not miss even the shortest restart. */
    private static final long FINE_PERIOD_AFTER_DOCKER_FAILURE = 200;

    private static final long CRASH_PRONE_AFTER_ACTION = 30_000;
    private static final long NANOS_PER_MILLI = 1_000_000;
    private static final int MAX_CRASHES = 4;

    /** The value of {@link #nextRoundAt} while no round is pending. Every real time is earlier. */
    private static final long NOT_SCHEDULED = Long.MAX_VALUE;

    final SimulatedHost host;

    /** Null until the task from {@link #startAgent} has run, and always null in a watchdog's process. */
    AgentUnderTest agent;

    private final VirtualTime time;

    /** A random offset that keeps the rounds of different hosts from being aligned. */
    private final long phase;

    private final long startedAt;
    private long lastRoundAt;
    private long nextRoundAt = NOT_SCHEDULED;

    /** Added to the clock, so that no two readings are equal. */
    private long clockReadings;

    AgentProcess(SimulatedHost host) {
        this.host = host;
        this.time = host.simulation.time;
        this.startedAt = time.now();
        this.phase = host.random.nextLong(ROUND_PERIOD);
    }

    /** Starts an agent in this process. A watchdog's process does not call this method. */
    void startAgent() {
        start(() -> {
            agent = host.simulation.agentFactory.start(this);
            agent.setObserveOnly(host.has(Fault.Kind.OBSERVE));
            wake();
        });
    }

    /** Schedules a round as soon as possible. */
    void wake() {
        scheduleRound(0);
    }

    /** Schedules a round for the first period boundary after the delay, unless an earlier round is pending. */
    private void scheduleRound(long delayMillis) {
        long period = roundPeriod();
        long earliest = Math.max(time.now() + delayMillis, lastRoundAt + 1);
        long startAt = Math.ceilDiv(earliest - phase, period) * period + phase;
        if (startAt < nextRoundAt) {
            nextRoundAt = startAt;
            time.schedule(startAt, this, () -> runRound(startAt));
        }
    }

    private void runRound(long scheduledAt) {
        // Events cannot be canceled, so the event of a round that an earlier round has replaced still fires.
        if (nextRoundAt != scheduledAt) {
            return;
        }
        nextRoundAt = NOT_SCHEDULED;
        host.simulation.rounds++;
        lastRoundAt = scheduledAt;
        long delayNanos = agent.runRound();
        scheduleRound(1 + delayNanos / NANOS_PER_MILLI);
    }

    private long roundPeriod() {
        if (time.now() - host.lastActionAt < FINE_PERIOD_AFTER_ACTION
                || time.now() - host.simulation.scheduler.lastDataMoveAt < FINE_PERIOD_AFTER_MOVE
                || time.now() - host.dockerFailedAt < FINE_PERIOD_AFTER_DOCKER_FAILURE
                || time.now() - startedAt < FINE_PERIOD_AFTER_START) {
            return FINE_ROUND_PERIOD;
        }
        // Only a VRRP MASTER without a leader, and a host with a quarantine, need the full rate.
        // Halving it elsewhere speeds up the simulation.
        boolean mayHaveToRecover = host.master && !host.docker.hasSession;
        return mayHaveToRecover || !host.blockedAddresses.isEmpty() ? ROUND_PERIOD : 2 * ROUND_PERIOD;
    }

    /** Returns n for a one-in-n chance of a crash. Crashes are most likely during and just after an action. */
    private int crashOdds() {
        if (time.currentTask().executingAction) {
            return 30;
        }
        return time.now() - host.lastActionAt < CRASH_PRONE_AFTER_ACTION ? 300 : 10_000;
    }

    /** Crashes the agent at random if the scenario allows that, and unwinds the caller if this process is dead. */
    void maybeCrash() {
        boolean crashAllowed = this == host.process
                && host.crashes < MAX_CRASHES
                && host.simulation.scenario.has(Scenario.Trait.CRASHES);
        if (crashAllowed && host.random.nextInt(crashOdds()) == 0) {
            host.crashAgent();
        }
        if (isKilled()) {
            throw new VirtualTime.Killed();
        }
    }

    /** Simulates a blocking call of the given duration. */
    void delay(long millis) {
        maybeCrash();
        time.currentTask().deferredMillis += millis;
        applyDeferredDelay();
    }

    /** Simulates a fast call. The latency only matters during an action, and is otherwise skipped for speed. */
    void delayBriefly() {
        delay(time.currentTask().executingAction ? 1 + host.random.nextInt(30) : 0);
    }

    /**
     * Sleeps for the latency that the current task has accumulated. {@link SimulatedDisk} only records the latency of
     * a write, because its caller may hold a lock, and sleeping with a lock can deadlock {@link VirtualTime}. The
     * caller of this method must therefore not hold a lock.
     */
    void applyDeferredDelay() {
        long deferred = time.currentTask().deferredMillis;
        if (deferred > 0) {
            time.currentTask().deferredMillis = 0;
            time.sleep(deferred, this);
        }
    }

    /** Runs the call in another process and returns the result, or empty if the timeout expires first. */
    <T> Optional<T> callRemote(AgentProcess remote, Duration timeout, Supplier<T> call) {
        List<T> results = new ArrayList<>(1);
        Runnable remoteTask = () -> {
            T value = call.get();
            remote.applyDeferredDelay();
            results.add(value);
        };
        time.join(List.of(remoteTask), remote, timeout.toMillis(), this);
        return results.stream().findFirst();
    }

    @Override
    public void start(Runnable task) {
        time.schedule(time.now(), this, task);
    }

    @Override
    public <T, R> List<R> map(List<T> items, Function<T, R> work) {
        if (items.size() < 2) {
            return items.stream().map(work).toList();
        }
        delayBriefly();
        List<R> results = new ArrayList<>(Collections.nCopies(items.size(), null));
        List<Runnable> tasks = new ArrayList<>();
        for (T item : items) {
            int index = tasks.size();
            tasks.add(() -> {
                results.set(index, work.apply(item));
                applyDeferredDelay();
            });
        }
        time.join(tasks, this, VirtualTime.NO_TIMEOUT, this);
        return List.copyOf(results);
    }

    @Override
    public Optional<String> bootId() {
        return Optional.of(host.bootId());
    }

    @Override
    public long nanos() {
        return host.nanos() + ++clockReadings;
    }

    @Override
    public Instant now() {
        return host.wallClock();
    }

    @Override
    public void sleep(long nanos) {
        delay(Math.ceilDiv(nanos, NANOS_PER_MILLI));
    }
}
