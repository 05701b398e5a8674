package dev.holdfast.swarm.world;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Virtual time for code that waits. Only one thread runs at a time; when it waits, time jumps to what is due next. So several hosts act
 * while one of them waits for its disk, and every run of a world is the same. Times are milliseconds since the world began.
 */
final class Timeline implements AutoCloseable {

    /** Far longer than the work between two waits takes on a busy machine, real time. */
    private static final Duration STUCK = Duration.ofMinutes(1);

    /** Whose work something is. What belongs to a paused owner is done later, what belongs to an ended one never. */
    static class Owner {
        private long pausedUntil;
        private boolean ended;

        /** Nothing of this owner happens before then. */
        void pause(long until) {
            pausedUntil = Math.max(pausedUntil, until);
        }

        /** The process is killed, wherever it is. */
        void end() {
            ended = true;
        }

        boolean hasEnded() {
            return ended;
        }
    }

    /** Ends the code of a killed process. No exception, so that nobody handles it. */
    static final class Killed extends Error {
        private static final long serialVersionUID = 1L;

        Killed() {
            super("killed", null, false, false);
        }
    }

    /** What one thread of a process does, from its start to its end. */
    static final class Work {
        /** Time spent on the disk. The code may hold a lock there, so it waits later: before it next looks at the world. */
        long owed;

        /** Whether it has announced a call. From then on every millisecond counts. */
        boolean acts;
    }

    /** A thread that waits for its turn. */
    private static final class Waiting {
        private final Thread thread = Thread.currentThread();
        private volatile boolean turn;

        void await() {
            while (!turn) {
                LockSupport.park(this);
            }
            turn = false;
        }

        /** {@return whether the turn came in time, real time} */
        boolean awaitWithin(Duration limit) {
            long end = System.nanoTime() + limit.toNanos();
            while (!turn && end - System.nanoTime() > 0) {
                LockSupport.parkNanos(this, end - System.nanoTime());
            }
            return turn;
        }

        void go() {
            turn = true;
            LockSupport.unpark(thread);
        }
    }

    /** What is due: a thread that goes on, or work to begin. One of the two is null. */
    private record Due(long at, long number, Owner owner, Waiting waiting, Runnable work) implements Comparable<Due> {
        @Override
        public int compareTo(Due other) {
            return at == other.at ? Long.compare(number, other.number) : Long.compare(at, other.at);
        }
    }

    private final PriorityQueue<Due> due = new PriorityQueue<>();
    private final Owner world = new Owner();
    /** Threads with nothing to do. */
    private final Deque<Waiting> idle = new ArrayDeque<>();

    private final List<Waiting> all = new ArrayList<>();
    private Work current = new Work();
    private Waiting director;
    private Throwable failure;
    private volatile long now;
    private long number;
    private volatile boolean closed;

    long now() {
        return now;
    }

    /** Does this then, unless its owner has ended. */
    void at(long time, Owner owner, Runnable work) {
        if (!closed) {
            due.add(new Due(Math.max(time, now), number++, owner, null, work));
        }
    }

    /** The same for what belongs to nobody. */
    void at(long time, Runnable work) {
        at(time, world, work);
    }

    /**
     * Lets time pass while the condition holds. Called by the thread that made the world; what fails meanwhile is thrown here.
     *
     * @param everyMillis how often the condition is asked
     */
    void runWhile(long everyMillis, BooleanSupplier goesOn) {
        director = new Waiting();
        ask(everyMillis, goesOn);
        Thread.ofVirtual().start(this::serve);
        for (long before = -1; !director.awaitWithin(STUCK); before = now) {
            if (now == before) {
                throw new AssertionError(
                        "no host goes on at %d ms: does one wait with a lock that another one needs?".formatted(now));
            }
        }
        if (failure != null) {
            throw new AssertionError(failure.toString(), failure);
        }
    }

    private void ask(long everyMillis, BooleanSupplier goesOn) {
        if (goesOn.getAsBoolean()) {
            at(now + everyMillis, () -> ask(everyMillis, goesOn));
        } else {
            due.add(new Due(now, -1, world, director, null));
        }
    }

    /** The calling code waits for so long. */
    void pass(long millis, Owner owner) {
        if (closed || owner.ended) {
            throw new Killed();
        }
        long until = now + millis;
        if (due.isEmpty() || due.peek().at() > until) {
            now = until;
            return;
        }
        Waiting me = new Waiting();

        due.add(new Due(until, number++, owner, me, null));
        makeWay(me, owner);
    }

    /** Runs tasks of a worker side by side. The calling code waits until all are done, or for so long. */
    void join(List<Runnable> tasks, Owner worker, long atMostMillis, Owner owner) {
        if (closed || owner.ended) {
            throw new Killed();
        }
        Waiting me = new Waiting();
        int[] open = {tasks.size()};
        Runnable goOn = () -> {
            open[0] = -1;
            due.add(new Due(now, number++, owner, me, null));
        };
        for (Runnable task : tasks) {
            at(now, worker, () -> {
                task.run();
                if (--open[0] == 0) {
                    goOn.run();
                }
            });
        }
        if (atMostMillis < Long.MAX_VALUE) {
            at(now + atMostMillis, () -> {
                if (open[0] > 0) {
                    goOn.run();
                }
            });
        }
        makeWay(me, owner);
    }

    /** {@return the work that runs now} */
    Work work() {
        return current;
    }

    private void makeWay(Waiting me, Owner owner) {
        Work mine = current;
        all.add(me);
        Waiting next = idle.poll();
        if (next == null) {
            Thread.ofVirtual().start(this::serve);
        } else {
            next.go();
        }
        me.await();
        if (closed) {
            throw new Killed();
        }
        all.remove(me);
        current = mine;

        if (owner.ended) {
            throw new Killed();
        }
    }

    /** What every other thread does: whatever is due next, until the turn goes to a thread that waits. */
    private void serve() {
        Waiting me = new Waiting();
        while (!closed) {
            Due next = due.remove();
            if (next.owner().pausedUntil > next.at()) {
                due.add(new Due(next.owner().pausedUntil, next.number(), next.owner(), next.waiting(), next.work()));
                continue;
            }
            now = next.at();
            if (next.waiting() != null) {
                idle.push(me);
                next.waiting().go();
                me.await();
            } else if (!next.owner().ended) {
                try {
                    current = new Work();
                    next.work().run();
                } catch (Killed e) {
                    // As it should be.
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
            director.go();
        }
    }

    /** Ends every thread. */
    @Override
    public void close() {
        closed = true;
        all.forEach(Waiting::go);
        idle.forEach(Waiting::go);
    }
}
