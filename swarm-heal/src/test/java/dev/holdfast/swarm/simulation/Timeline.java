package dev.holdfast.swarm.simulation;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * A discrete-event scheduler that runs ordinary blocking code in virtual time. Each task runs on a virtual
 * thread, but only one thread runs at any moment. When that thread sleeps, the clock jumps to the next event.
 * Simulated hosts therefore interleave realistically, and every run is deterministic. Times are milliseconds
 * since the start.
 */
final class Timeline implements AutoCloseable {

    /** How much real time may pass without progress in virtual time before the run counts as deadlocked. */
    private static final Duration DEADLOCK_TIMEOUT = Duration.ofMinutes(1);

    /** The owner of tasks. The tasks of a paused process are postponed, and those of a killed process never run. */
    static class Owner {
        private long pausedUntil;
        private boolean ended;

        void pause(long until) {
            pausedUntil = Math.max(pausedUntil, until);
        }

        /** Kills the process. Each of its sleeping threads throws {@link Killed} when it wakes up. */
        void end() {
            ended = true;
        }

        boolean hasEnded() {
            return ended;
        }
    }

    /** Unwinds a thread of a killed process. This is an {@link Error} so that production code does not catch it. */
    static final class Killed extends Error {
        private static final long serialVersionUID = 1L;

        Killed() {
            super("killed", null, false, false);
        }
    }

    /** The state of one task, comparable to a thread-local variable. */
    static final class Work {
        /** Disk latency that the task must still sleep for. Sleeping during a write could hold a lock and deadlock. */
        long owed;

        /** Whether the task has journaled an operation. From then on, even short latencies are simulated. */
        boolean acts;
    }

    /** A handle with which a thread blocks until another thread passes control to it. */
    private static final class Waiting {
        private final Thread thread = Thread.currentThread();
        private volatile boolean resumed;

        void await() {
            while (!resumed) {
                LockSupport.park(this);
            }
            resumed = false;
        }

        /** Returns whether the thread was resumed within the limit, measured in real time. */
        boolean awaitWithin(Duration limit) {
            long deadline = System.nanoTime() + limit.toNanos();
            while (!resumed && deadline - System.nanoTime() > 0) {
                LockSupport.parkNanos(this, deadline - System.nanoTime());
            }
            return resumed;
        }

        void go() {
            resumed = true;
            LockSupport.unpark(thread);
        }
    }

    /** What happens when an event is due. */
    private sealed interface Step {}

    private record StartTask(Runnable task) implements Step {}

    private record ResumeThread(Waiting thread) implements Step {}

    /** An entry in the event queue. Events that are due at the same time run in the order of their sequence numbers. */
    private record Due(long at, long number, Owner owner, Step step) implements Comparable<Due> {
        @Override
        public int compareTo(Due other) {
            return at == other.at ? Long.compare(number, other.number) : Long.compare(at, other.at);
        }
    }

    private final PriorityQueue<Due> events = new PriorityQueue<>();
    /** Owns the simulation's own events, and is never paused or killed. */
    private final Owner simulationProcess = new Owner();
    /** The threads that are available to run the event loop. */
    private final Deque<Waiting> idleThreads = new ArrayDeque<>();

    private final List<Waiting> sleepingThreads = new ArrayList<>();
    private Work current = new Work();
    private Waiting testThread;
    private Throwable failure;
    private volatile long now;
    private long nextSequence;
    private volatile boolean closed;

    long now() {
        return now;
    }

    /** Schedules a task, which is skipped if its process has been killed by then. */
    void at(long time, Owner owner, Runnable task) {
        if (!closed) {
            events.add(new Due(Math.max(time, now), nextSequence++, owner, new StartTask(task)));
        }
    }

    /** Schedules a task of the simulation itself. */
    void at(long time, Runnable task) {
        at(time, simulationProcess, task);
    }

    /**
     * Runs events for as long as the condition holds, and blocks the calling test thread meanwhile.
     *
     * @param intervalMillis the virtual time between evaluations of the condition
     * @throws AssertionError if a task throws, or if the run deadlocks
     */
    void runWhile(long intervalMillis, BooleanSupplier condition) {
        testThread = new Waiting();
        pollCondition(intervalMillis, condition);
        Thread.ofVirtual().start(this::runEventLoop);
        for (long lastProgress = -1; !testThread.awaitWithin(DEADLOCK_TIMEOUT); lastProgress = now) {
            if (now == lastProgress) {
                throw new AssertionError(
                        "no host goes on at %d ms: does one wait with a lock that another one needs?".formatted(now));
            }
        }
        if (failure != null) {
            throw new AssertionError(failure.toString(), failure);
        }
    }

    private void pollCondition(long intervalMillis, BooleanSupplier condition) {
        if (condition.getAsBoolean()) {
            at(now + intervalMillis, () -> pollCondition(intervalMillis, condition));
        } else {
            // The negative sequence number resumes the test before any other event that is due now.
            events.add(new Due(now, -1, simulationProcess, new ResumeThread(testThread)));
        }
    }

    /** Blocks the calling task for the given virtual time. */
    void pass(long millis, Owner owner) {
        if (closed || owner.ended) {
            throw new Killed();
        }
        long until = now + millis;
        if (events.isEmpty() || events.peek().at() > until) {
            // No other event is due in between, so there is no need to switch threads.
            now = until;
            return;
        }
        Waiting self = new Waiting();
        events.add(new Due(until, nextSequence++, owner, new ResumeThread(self)));
        suspend(self, owner);
    }

    /**
     * Runs tasks concurrently, and blocks the calling task until all have finished or the timeout has expired.
     *
     * @param worker the process in which the tasks run
     * @param timeoutMillis the timeout, or {@link Long#MAX_VALUE} to wait indefinitely
     * @param owner the process of the calling task
     */
    void join(List<Runnable> tasks, Owner worker, long timeoutMillis, Owner owner) {
        if (closed || owner.ended) {
            throw new Killed();
        }
        Waiting self = new Waiting();
        AtomicInteger remaining = new AtomicInteger(tasks.size());
        AtomicBoolean resumed = new AtomicBoolean();
        Runnable resumeCaller = () -> {
            if (!resumed.getAndSet(true)) {
                events.add(new Due(now, nextSequence++, owner, new ResumeThread(self)));
            }
        };
        for (Runnable task : tasks) {
            at(now, worker, () -> {
                task.run();
                if (remaining.decrementAndGet() == 0) {
                    resumeCaller.run();
                }
            });
        }
        if (timeoutMillis < Long.MAX_VALUE) {
            at(now + timeoutMillis, resumeCaller);
        }
        suspend(self, owner);
    }

    /** Returns the context of the task that is running now. */
    Work work() {
        return current;
    }

    /** Hands the event loop to another thread, and blocks until an event resumes the calling thread. */
    private void suspend(Waiting self, Owner owner) {
        Work context = current;
        sleepingThreads.add(self);
        Waiting next = idleThreads.poll();
        if (next == null) {
            Thread.ofVirtual().start(this::runEventLoop);
        } else {
            next.go();
        }
        self.await();
        if (closed) {
            throw new Killed();
        }
        sleepingThreads.remove(self);
        current = context;

        if (owner.ended) {
            throw new Killed();
        }
    }

    /** Runs due events on the current thread. After resuming a sleeping thread, this thread becomes idle. */
    private void runEventLoop() {
        Waiting self = new Waiting();
        while (!closed) {
            Due next = events.remove();
            if (next.owner().pausedUntil > next.at()) {
                events.add(new Due(next.owner().pausedUntil, next.number(), next.owner(), next.step()));
                continue;
            }
            now = next.at();
            if (next.step() instanceof ResumeThread(Waiting sleeper)) {
                idleThreads.push(self);
                sleeper.go();
                self.await();
            } else if (next.step() instanceof StartTask(Runnable task) && !next.owner().ended) {
                try {
                    current = new Work();
                    task.run();
                } catch (Killed e) {
                    // The task's process was killed, which is a normal way for a task to end.
                } catch (Throwable e) {
                    fail(e);
                    return;
                }
            }
        }
    }

    private void fail(Throwable e) {
        if (!closed) {
            failure = e;
            testThread.go();
        }
    }

    /** Releases all threads, so that they terminate. */
    @Override
    public void close() {
        closed = true;
        sleepingThreads.forEach(Waiting::go);
        idleThreads.forEach(Waiting::go);
    }
}
