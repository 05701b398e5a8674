package dev.holdfast.vrrp.engine.loop;

import java.util.Arrays;
import java.util.function.LongSupplier;

/**
 * A heap of deadlines that allocates nothing once it has its size. A deadline that moves to a later time costs nothing
 * until the old one comes: a BACKUP's timer moves with every advertisement and almost never expires.
 */
public final class DeadlineQueue {
    /** Something that waits for a time. */
    public abstract static class Entry {
        private static final int NOT_QUEUED = -1;

        private int index = NOT_QUEUED;

        /** The earliest time for the next expiry. It stops entries that update each other from looping. */
        private long retryAtNanos = Long.MIN_VALUE;

        /** When {@link #expire} is due; {@link Long#MAX_VALUE}: never. */
        protected abstract long deadlineNanos();

        /** Whether {@link #expire} must run exactly on time, at the cost of a little CPU time. */
        protected boolean isPrecise() {
            return false;
        }

        /** Whether the entry may be postponed when a pass takes long. */
        protected boolean canWait() {
            return true;
        }

        /** The deadline has come; must not throw. */
        protected abstract void expire(long now);
    }

    /** A deadline that still lies in the past after its expiry is checked again after this time, not at once. */
    private static final long RETRY_NANOS = 1_000_000;

    /**
     * The time limit per pass for entries that can wait. The rest runs after everything that is due by then, so
     * hundreds of failovers don't delay the advertisements of the first new MASTERs. It is below the shortest advertisement
     * interval, because a BACKUP that is later than that restarts its timer.
     */
    static final long PASS_LIMIT_NANOS = 8_000_000;

    /** Children per node: a flat heap moves fewer entries. */
    private static final int WIDTH = 4;

    private final long leadNanos;
    private final LongSupplier clock;

    private Entry[] heap = new Entry[16];

    /** The sort keys, never later than {@link #key}. A separate array keeps comparisons within a few cache lines. */
    private long[] keys = new long[16];

    private int size;

    /**
     * @param leadNanos how long before its deadline the loop wakes up for a precise entry; 0 or more
     * @param clock the source of the callers' {@code now}
     */
    public DeadlineQueue(long leadNanos, LongSupplier clock) {
        this.leadNanos = leadNanos;
        this.clock = clock;
    }

    /** Adds or moves an entry whose deadline is new, earlier, or now precise. */
    public void update(Entry entry) {
        long key = key(entry, entry.deadlineNanos());
        if (entry.index == Entry.NOT_QUEUED) {
            if (key != Long.MAX_VALUE) {
                if (size == heap.length) {
                    heap = Arrays.copyOf(heap, size * 2);
                    keys = Arrays.copyOf(keys, size * 2);
                }
                size++;
                siftUp(entry, key, size - 1);
            }
        } else if (key < keys[entry.index]) {
            siftUp(entry, key, entry.index);
        }
    }

    /** When the entry is next due: its deadline, minus the lead time if it is precise. */
    private long key(Entry entry, long deadline) {
        long wanted = deadline != Long.MAX_VALUE && entry.isPrecise() ? deadline - leadNanos : deadline;
        return Math.max(wanted, entry.retryAtNanos);
    }

    /** Forgets the entry. */
    public void remove(Entry entry) {
        int index = entry.index;
        if (index == Entry.NOT_QUEUED) {
            return;
        }
        entry.index = Entry.NOT_QUEUED;
        size--;
        // The slot keeps its reference until it is needed again: clearing it is not worth a nullable array.
        Entry last = heap[size];
        if (index != size) {
            long key = keys[size];
            siftUp(last, key, index);
            siftDown(last, key, last.index);
        }
    }

    /** When to check the queue again, or a little before; {@link Long#MAX_VALUE} if nothing waits. */
    public long earliest() {
        return size == 0 ? Long.MAX_VALUE : keys[0];
    }

    /**
     * Finds the next entry if it is precise and its deadline is near. Updates moved deadlines, but expires none.
     *
     * @return its deadline; {@code now} or earlier if there is nothing to wait for
     */
    long nextPreciseDeadline(long now) {
        while (size > 0 && keys[0] <= now) {
            Entry entry = heap[0];
            if (!moved(entry, now)) {
                return entry.isPrecise() ? entry.deadlineNanos() : Long.MIN_VALUE;
            }
        }
        return Long.MIN_VALUE;
    }

    /** Expires the due entries. Stops at a precise entry whose deadline is near; see {@link #nextPreciseDeadline}. */
    public void expireDue(long now) {
        long passEnds = Long.MAX_VALUE;
        while (size > 0 && keys[0] <= now) {
            Entry entry = heap[0];
            if (entry.canWait()) {
                long at = clock.getAsLong();
                // The time limit starts with the first such entry, so every pass makes progress.
                passEnds = Math.min(passEnds, at + PASS_LIMIT_NANOS);
                if (at > passEnds) {
                    entry.retryAtNanos = at;
                    move(entry, at);
                    continue;
                }
            }
            if (entry.deadlineNanos() <= now) {
                entry.expire(now);
                if (entry.index != Entry.NOT_QUEUED) {
                    long deadline = entry.deadlineNanos();
                    entry.retryAtNanos = deadline <= now ? now + RETRY_NANOS : Long.MIN_VALUE;
                    move(entry, key(entry, deadline));
                }
            } else if (!moved(entry, now)) {
                return;
            }
        }
    }

    /** Whether the entry is not due yet; if so, moves it to its new position. */
    private boolean moved(Entry entry, long now) {
        long key = key(entry, entry.deadlineNanos());
        if (key <= now) {
            return false;
        }
        move(entry, key);
        return true;
    }

    private void move(Entry entry, long key) {
        if (key == Long.MAX_VALUE) {
            remove(entry);
        } else {
            siftUp(entry, key, entry.index);
            siftDown(entry, key, entry.index);
        }
    }

    private void siftUp(Entry entry, long key, int from) {
        int index = from;
        while (index > 0) {
            int parent = (index - 1) / WIDTH;
            if (keys[parent] <= key) {
                break;
            }
            place(heap[parent], keys[parent], index);
            index = parent;
        }
        place(entry, key, index);
    }

    private void siftDown(Entry entry, long key, int from) {
        int index = from;
        while (true) {
            int first = WIDTH * index + 1;
            int least = index;
            long leastKey = key;
            for (int child = first; child < Math.min(first + WIDTH, size); child++) {
                if (keys[child] < leastKey) {
                    least = child;
                    leastKey = keys[child];
                }
            }
            if (least == index) {
                break;
            }
            place(heap[least], leastKey, index);
            index = least;
        }
        place(entry, key, index);
    }

    private void place(Entry entry, long key, int index) {
        heap[index] = entry;
        keys[index] = key;
        entry.index = index;
    }
}
