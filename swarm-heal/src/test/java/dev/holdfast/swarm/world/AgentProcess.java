package dev.holdfast.swarm.world;

import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.Threads;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/** One run of an agent, from its start until it is killed: its threads and its clock. */
final class AgentProcess extends Timeline.Owner implements Threads, HealClock {

    /** Rounds begin on a grid of so many milliseconds, as on a busy host, and of twice that where nothing is to heal. So one round sees many answers. */
    private static final long GRID = 1001;

    /** The same around a call, where Swarm and the agent race. */
    private static final long FINE_GRID = 50;

    private static final int MAX_CRASHES = 4;

    final Host host;
    Agent agent;
    private final Timeline time;
    private final long phase;
    private final long startedAt;
    private long lastRoundAt;
    private long roundAt = Long.MAX_VALUE;

    /** No two readings of the clock are the same. */
    private long readings;

    AgentProcess(Host host) {
        this.host = host;
        this.time = host.world.time;
        this.startedAt = time.now();
        this.phase = host.random.nextLong(GRID);
    }

    /** Without this it is the agent's watchdog. */
    void startAgent() {
        start(() -> {
            agent = host.world.starter.start(this);
            agent.observe(host.has(Fault.Kind.OBSERVE));
            wake();
        });
    }

    void wake() {
        roundIn(0);
    }

    private void roundIn(long millis) {
        long grid = time.now() - host.actedAt < 6000 || time.now() - startedAt < 1000
                ? FINE_GRID
                : host.master && !host.docker.session ? GRID : 2 * GRID;
        long at = Math.ceilDiv(Math.max(time.now() + millis, lastRoundAt + 1) - phase, grid) * grid + phase;
        if (at < roundAt) {
            roundAt = at;
            time.at(at, this, () -> {
                if (roundAt == at) {
                    roundAt = Long.MAX_VALUE;
                    host.world.rounds++;
                    lastRoundAt = at;
                    roundIn(1 + agent.step() / 1_000_000);
                }
            });
        }
    }

    /** The place between two steps. */
    void mayCrash() {
        if (this == host.process && host.crashes < MAX_CRASHES && host.world.scenario.has(Scenario.Trait.CRASHES)) {
            int odds = time.work().acts ? 30 : time.now() - host.actedAt < 30_000 ? 300 : 10_000;
            if (host.random.nextInt(odds) == 0) {
                host.crash();
            }
        }
        if (hasEnded()) {
            throw new Timeline.Killed();
        }
    }

    /** A step that takes so long. */
    void pass(long millis) {
        mayCrash();
        time.work().owed += millis;
        catchUp();
    }

    /** A step of some milliseconds. They are left out where nothing depends on them, which saves a change of threads. */
    void passBriefly() {
        pass(time.work().acts ? 1 + host.random.nextInt(30) : 0);
    }

    /** Waits for the disk, now that no lock is held. */
    void catchUp() {
        long owed = time.work().owed;
        if (owed > 0) {
            time.work().owed = 0;
            time.pass(owed, this);
        }
    }

    /** {@return what another process answers in time; null if nothing} */
    <T> T await(AgentProcess other, Duration within, Supplier<T> answer) {
        List<T> answers = new ArrayList<>(1);
        time.join(
                List.of(() -> {
                    T value = answer.get();
                    other.catchUp();
                    answers.add(value);
                }),
                other,
                within.toMillis(),
                this);
        return answers.isEmpty() ? null : answers.getFirst();
    }

    @Override
    public void start(Runnable task) {
        time.at(time.now(), this, task);
    }

    @Override
    public <T, R> List<R> map(List<T> items, Function<T, R> work) {
        if (items.size() < 2) {
            return items.stream().map(work).toList();
        }
        passBriefly();
        List<R> results = new ArrayList<>(Collections.nCopies(items.size(), null));
        List<Runnable> tasks = new ArrayList<>();
        for (T item : items) {
            int place = tasks.size();
            tasks.add(() -> {
                results.set(place, work.apply(item));
                catchUp();
            });
        }
        time.join(tasks, this, Long.MAX_VALUE, this);
        return List.copyOf(results);
    }

    @Override
    public long nanos() {
        return host.nanos() + ++readings;
    }

    @Override
    public Instant now() {
        return host.wall();
    }

    @Override
    public void sleep(long nanos) {
        pass(Math.ceilDiv(nanos, 1_000_000));
    }
}
