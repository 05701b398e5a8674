package dev.holdfast.vrrp.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class DeadlineQueueTest {
    private static final long LEAD = 5;

    private long clock;
    private final DeadlineQueue queue = new DeadlineQueue(LEAD, () -> clock);
    private final List<Task> expired = new ArrayList<>();

    private class Task extends DeadlineQueue.Entry {
        long deadline = Long.MAX_VALUE;
        private long period;
        boolean pressing;

        @Override
        protected boolean isPrecise() {
            return pressing;
        }

        @Override
        protected long deadlineNanos() {
            return deadline;
        }

        @Override
        protected void expire(long now) {
            assertThat(deadline).isLessThanOrEqualTo(now);
            expired.add(this);
            deadline = period > 0 ? now + period : Long.MAX_VALUE;
        }

        long wakeUp() {
            return pressing && deadline != Long.MAX_VALUE ? deadline - LEAD : deadline;
        }

        void at(long time) {
            deadline = time;
            queue.update(this);
        }
    }

    @Test
    void expiresInDeadlineOrder() {
        Task late = new Task();
        Task early = new Task();
        late.at(20);
        early.at(10);
        assertThat(queue.earliest()).isEqualTo(10);
        queue.expireDue(9);
        assertThat(expired).isEmpty();
        queue.expireDue(30);
        assertThat(expired).containsExactly(early, late);
        assertThat(queue.earliest()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void wakesEarlyOnlyForPreciseDeadline() {
        Task task = new Task();
        task.at(100);
        assertThat(queue.earliest()).isEqualTo(100);
        assertThat(queue.nextPreciseDeadline(99)).isEqualTo(Long.MIN_VALUE);
        task.pressing = true;
        queue.update(task);
        assertThat(queue.earliest()).isEqualTo(95);
        assertThat(queue.nextPreciseDeadline(94)).isEqualTo(Long.MIN_VALUE);
        assertThat(queue.nextPreciseDeadline(95)).isEqualTo(100);
        queue.expireDue(99);
        assertThat(expired).isEmpty();
        assertThat(queue.nextPreciseDeadline(100)).as("it is here").isEqualTo(100);
        queue.expireDue(100);
        assertThat(expired).containsExactly(task);
        assertThat(queue.earliest()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void doesNotWaitForMovedPreciseDeadline() {
        Task task = new Task();
        task.pressing = true;
        task.at(100);
        task.at(500);
        Task next = new Task();
        next.pressing = true;
        next.at(103);
        assertThat(queue.nextPreciseDeadline(100)).isEqualTo(103);
        next.at(Long.MAX_VALUE);
        assertThat(queue.nextPreciseDeadline(101)).isEqualTo(Long.MIN_VALUE);
        assertThat(queue.earliest()).isEqualTo(495);
    }

    @Test
    void expiresDueDeadlinesBeforeApproachingPreciseOne() {
        Task ordinary = new Task();
        ordinary.at(94);
        Task pressing = new Task();
        pressing.pressing = true;
        pressing.at(100);
        assertThat(queue.nextPreciseDeadline(96)).isEqualTo(Long.MIN_VALUE);
        queue.expireDue(96);
        assertThat(expired).containsExactly(ordinary);
        assertThat(queue.nextPreciseDeadline(96)).isEqualTo(100);
    }

    /** Else whoever sleeps until the ordinary one misses the moment to get ready. */
    @Test
    void ordinaryDeadlineDoesNotHidePreciseOne() {
        Task moved = new Task();
        moved.at(98);
        moved.at(Long.MAX_VALUE);
        Task ordinary = new Task();
        ordinary.at(99);
        Task pressing = new Task();
        pressing.pressing = true;
        pressing.at(100);
        assertThat(queue.earliest()).isEqualTo(95);
        assertThat(queue.nextPreciseDeadline(95)).isEqualTo(100);
        queue.expireDue(100);
        assertThat(expired).containsExactly(pressing, ordinary);
        assertThat(queue.earliest()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void expiresPostponedDeadlineOnlyAtNewTime() {
        Task task = new Task();
        task.at(10);
        task.at(50);
        queue.expireDue(10);
        assertThat(expired).isEmpty();
        assertThat(queue.earliest()).isEqualTo(50);
        queue.expireDue(50);
        assertThat(expired).containsExactly(task);
    }

    private final class Slow extends Task {
        private final boolean waits;

        Slow(boolean waits) {
            this.waits = waits;
        }

        @Override
        protected boolean canWait() {
            return waits;
        }

        @Override
        protected void expire(long now) {
            super.expire(now);
            clock += DeadlineQueue.PASS_LIMIT_NANOS;
        }
    }

    /** As 255 failovers, and the advertisements that the first new MASTERs have to send meanwhile. */
    @Test
    void prefersUrgentDeadlineAfterLongBatch() {
        clock = 10;
        IntStream.range(0, 4).forEach(_ -> new Slow(true).at(10));
        Task urgent = new Slow(false);
        urgent.at(20);
        while (queue.earliest() <= clock) {
            queue.expireDue(clock);
        }
        assertThat(expired).hasSize(5);
        assertThat(expired.indexOf(urgent)).isEqualTo(2);
    }

    @Test
    void doesNotStarveDeferrableDeadlines() {
        clock = 10;
        IntStream.range(0, 4).forEach(_ -> new Slow(false).at(9));
        Task patient = new Slow(true);
        patient.at(10);
        queue.expireDue(10);
        assertThat(expired).hasSize(5).endsWith(patient);
    }

    @Test
    void repeatsPeriodicDeadline() {
        Task task = new Task();
        task.period = 10;
        task.at(10);
        queue.expireDue(10);
        queue.expireDue(20);
        assertThat(expired).hasSize(2);
        assertThat(queue.earliest()).isEqualTo(30);
    }

    @Test
    void overdueDeadlineDoesNotBlockTurn() {
        DeadlineQueue.Entry stuck = new DeadlineQueue.Entry() {
            @Override
            protected long deadlineNanos() {
                return 5;
            }

            @Override
            protected void expire(long now) {}
        };
        queue.update(stuck);
        queue.expireDue(10);
        assertThat(queue.earliest()).isGreaterThan(10);
    }

    /** As the timers of an instance do: at the end of each turn all of them are updated. */
    @Test
    void mutuallyUpdatingOverdueDeadlinesDoNotBlockTurn() {
        List<DeadlineQueue.Entry> stuck = new ArrayList<>();
        AtomicInteger turns = new AtomicInteger();
        for (int i = 0; i < 2; i++) {
            stuck.add(new DeadlineQueue.Entry() {
                @Override
                protected long deadlineNanos() {
                    return 5;
                }

                @Override
                protected void expire(long now) {
                    turns.incrementAndGet();
                    assertThat(turns).hasValueLessThan(10);
                    stuck.forEach(queue::update);
                }
            });
        }
        stuck.forEach(queue::update);
        queue.expireDue(10);
        assertThat(turns).hasValue(2);
        assertThat(queue.earliest()).isGreaterThan(10);
    }

    /** As when a MASTER steps down: its wake-up for the next failover may lie before those of others, even in the past. */
    @Test
    void ordersDeadlineThatBecomesPreciseBeforeThoseItUpdated() {
        Task other = new Task();
        other.pressing = true;
        other.at(500);
        Task task = new Task() {
            @Override
            protected void expire(long now) {
                other.at(104);
                pressing = true;
                deadline = 103;
            }
        };
        task.at(100);
        queue.expireDue(100);
        assertThat(queue.earliest()).isEqualTo(103 - LEAD);
        assertThat(queue.nextPreciseDeadline(100)).isEqualTo(103);
    }

    static IntStream seeds() {
        return IntStream.range(0, 100);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void agreesWithLinearScan(int seed) {
        Random random = new Random(seed);
        List<Task> tasks = IntStream.range(0, 40).mapToObj(_ -> new Task()).toList();
        long now = 0;
        for (int step = 0; step < 500; step++) {
            Task task = tasks.get(random.nextInt(tasks.size()));
            switch (random.nextInt(4)) {
                case 0 -> {
                    queue.remove(task);
                    task.deadline = Long.MAX_VALUE;
                }
                case 1, 2 -> {
                    task.pressing = random.nextInt(4) == 0;
                    task.at(now + 1 + random.nextInt(100));
                }
                default -> {
                    now = goOn(now, now + random.nextInt(30));
                    long time = now;
                    // What expires before its time fails there; what has expired has no deadline.
                    assertThat(tasks).allMatch(t -> t.deadline > time);
                }
            }
            long earliest = tasks.stream().mapToLong(Task::wakeUp).min().orElseThrow();
            assertThat(queue.earliest()).isLessThanOrEqualTo(earliest);
        }
        assertThat(expired).hasSizeGreaterThan(100);
    }

    /** As the event loop does: waits for a pressing one that comes near, and expires what is due. */
    private long goOn(long from, long end) {
        long now = from;
        while (queue.earliest() <= Math.max(now, end)) {
            now = Math.max(now, queue.earliest());
            now = Math.max(now, queue.nextPreciseDeadline(now));
            queue.expireDue(now);
        }
        return Math.max(now, end);
    }
}
