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
 *
 * <p>There is no dedicated scheduler thread. Control passes between threads as follows:
 *
 * <ol>
 *   <li>The test thread starts an event loop in {@link #runWhile}, and parks until the run ends.
 *   <li>The event loop runs each due task directly on its own thread.
 *   <li>A task that sleeps blocks that thread, so it first hands the event loop to an idle or new thread.
 *   <li>When the sleep is over, the event loop resumes the sleeper, and its own thread becomes idle.
 *   <li>When the resumed task finishes, its thread returns into the event loop that started the task.
 * </ol>
 *
 * <p>Each handover starts a thread or writes a volatile flag, which publishes all earlier writes, so the fields need
 * no lock. A task must not sleep while it holds a lock: a second task that needs the lock would block without handing
 * over control, and the run would deadlock.
 */
final class VirtualTime implements AutoCloseable {

    /** How much real time may pass without progress in virtual time before the run counts as deadlocked. */
    private static final Duration DEADLOCK_TIMEOUT = Duration.ofMinutes(1);

    /** The timeout with which {@link #join} waits indefinitely. */
    static final long NO_TIMEOUT = Long.MAX_VALUE;

    /** The owner of tasks. The tasks of a paused process are postponed, and those of a killed process never run. */
    static class VirtualProcess {
        private long pausedUntil;
        private boolean killed;

        void pauseUntil(long until) {
            pausedUntil = Math.max(pausedUntil, until);
        }

        /** Kills the process. Each of its sleeping threads throws {@link Killed} when it wakes up. */
        void kill() {
            killed = true;
        }

        boolean isKilled() {
            return killed;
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
    static final class TaskContext {
        /** Disk latency that the task must still sleep for. Sleeping during a write could hold a lock and deadlock. */
        long deferredMillis;

        /** Whether the task has journaled an operation. From then on, even short latencies are simulated. */
        boolean executingAction;
    }

    /** A handle with which a thread blocks until another thread passes control to it. */
    private static final class ParkedThread {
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

        void resume() {
            resumed = true;
            LockSupport.unpark(thread);
        }
    }

    /** What happens when an event is due. */
    private sealed interface Step {}

    private record StartTask(Runnable task) implements Step {}

    private record ResumeThread(ParkedThread thread) implements Step {}

    /** An entry in the event queue. Events that are due at the same time run in the order of their sequence numbers. */
    private record Event(long time, long sequence, VirtualProcess owner, Step step) implements Comparable<Event> {
        @Override
        public int compareTo(Event other) {
            return time == other.time ? Long.compare(sequence, other.sequence) : Long.compare(time, other.time);
        }
    }

    private final PriorityQueue<Event> events = new PriorityQueue<>();

    /** Owns the simulation's own events, and is never paused or killed. */
    private final VirtualProcess simulationProcess = new VirtualProcess();

    /** The threads that are available to run the event loop. */
    private final Deque<ParkedThread> idleThreads = new ArrayDeque<>();

    /** The threads that are blocked inside a task, which {@link #close} must release. */
    private final List<ParkedThread> sleepingThreads = new ArrayList<>();

    private TaskContext currentTask = new TaskContext();
    private ParkedThread testThread;
    private Throwable failure;

    /** Volatile because the test thread reads the time during the run, to detect a deadlock. */
    private volatile long now;

    private long nextSequence;
    private volatile boolean closed;

    long now() {
        return now;
    }

    /** Schedules a task, which is skipped if its process has been killed by then. */
    void schedule(long time, VirtualProcess owner, Runnable task) {
        if (!closed) {
            events.add(new Event(Math.max(time, now), nextSequence++, owner, new StartTask(task)));
        }
    }

    /** Schedules a task of the simulation itself. */
    void schedule(long time, Runnable task) {
        schedule(time, simulationProcess, task);
    }

    /**
     * Runs events for as long as the condition holds, and blocks the calling test thread meanwhile.
     *
     * @param intervalMillis the virtual time between evaluations of the condition
     * @throws AssertionError if a task throws, or if the run deadlocks
     */
    void runWhile(long intervalMillis, BooleanSupplier condition) {
        testThread = new ParkedThread();
        pollCondition(intervalMillis, condition);
        Thread.ofVirtual().start(this::runEventLoop);
        awaitEndOfRun();
        if (failure != null) {
            throw new AssertionError(failure.toString(), failure);
        }
    }

    /** Parks the test thread, which wakes up periodically to verify that virtual time still advances. */
    private void awaitEndOfRun() {
        long timeAtLastCheck = Long.MIN_VALUE;
        while (!testThread.awaitWithin(DEADLOCK_TIMEOUT)) {
            if (now == timeAtLastCheck) {
                throw new AssertionError("deadlock at %d ms: is a task sleeping while it holds a lock?".formatted(now));
            }
            timeAtLastCheck = now;
        }
    }

    private void pollCondition(long intervalMillis, BooleanSupplier condition) {
        if (condition.getAsBoolean()) {
            schedule(now + intervalMillis, () -> pollCondition(intervalMillis, condition));
        } else {
            // The negative sequence number resumes the test before any other event that is due now.
            events.add(new Event(now, -1, simulationProcess, new ResumeThread(testThread)));
        }
    }

    /** Blocks the calling task for the given virtual time. */
    void sleep(long millis, VirtualProcess owner) {
        if (closed || owner.killed) {
            throw new Killed();
        }
        long until = now + millis;
        if (events.isEmpty() || events.peek().time() > until) {
            // No other event is due in between, so there is no need to switch threads.
            now = until;
            return;
        }
        ParkedThread self = new ParkedThread();
        events.add(new Event(until, nextSequence++, owner, new ResumeThread(self)));
        suspend(self, owner);
    }

    /**
     * Runs tasks concurrently, and blocks the calling task until all have finished or the timeout has expired.
     *
     * @param worker the process in which the tasks run
     * @param timeoutMillis the timeout, or {@link #NO_TIMEOUT}
     * @param owner the process of the calling task
     */
    void join(List<Runnable> tasks, VirtualProcess worker, long timeoutMillis, VirtualProcess owner) {
        if (closed || owner.killed) {
            throw new Killed();
        }
        ParkedThread self = new ParkedThread();
        AtomicInteger remaining = new AtomicInteger(tasks.size());
        AtomicBoolean resumed = new AtomicBoolean();
        // Both the last task and the timeout run this callback, and only the earlier of the two may take effect.
        Runnable resumeCaller = () -> {
            if (!resumed.getAndSet(true)) {
                events.add(new Event(now, nextSequence++, owner, new ResumeThread(self)));
            }
        };
        for (Runnable task : tasks) {
            schedule(now, worker, () -> {
                task.run();
                if (remaining.decrementAndGet() == 0) {
                    resumeCaller.run();
                }
            });
        }
        if (timeoutMillis != NO_TIMEOUT) {
            schedule(now + timeoutMillis, resumeCaller);
        }
        suspend(self, owner);
    }

    /** Returns the context of the task that is running now. */
    TaskContext currentTask() {
        return currentTask;
    }

    /** Hands the event loop to another thread, and blocks until an event resumes the calling thread. */
    private void suspend(ParkedThread self, VirtualProcess owner) {
        TaskContext context = currentTask;
        sleepingThreads.add(self);
        ParkedThread next = idleThreads.poll();
        if (next == null) {
            Thread.ofVirtual().start(this::runEventLoop);
        } else {
            next.resume();
        }
        self.await();
        if (closed) {
            throw new Killed();
        }
        sleepingThreads.remove(self);
        currentTask = context;

        if (owner.killed) {
            throw new Killed();
        }
    }

    /** Runs due events on the current thread. After resuming a sleeping thread, this thread becomes idle. */
    private void runEventLoop() {
        ParkedThread self = new ParkedThread();
        while (!closed) {
            Event next = events.remove();
            if (next.owner().pausedUntil > next.time()) {
                // Postpone the event until the pause of its process ends.
                events.add(new Event(next.owner().pausedUntil, next.sequence(), next.owner(), next.step()));
                continue;
            }
            now = next.time();
            if (next.step() instanceof ResumeThread(ParkedThread sleeper)) {
                idleThreads.push(self);
                sleeper.resume();
                self.await();
            } else if (next.step() instanceof StartTask(Runnable task) && !next.owner().killed) {
                try {
                    currentTask = new TaskContext();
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
            testThread.resume();
        }
    }

    /** Releases all threads, so that they terminate. */
    @Override
    public void close() {
        closed = true;
        sleepingThreads.forEach(ParkedThread::resume);
        idleThreads.forEach(ParkedThread::resume);
    }
}
