package dev.holdfast.agent.failover.notify;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * The bounded queue between the VRRP event loop and the writer thread of an {@link EventFifo}. A full queue
 * drops its oldest event, so the latest state always arrives. This class is thread-safe.
 */
final class EventBacklog {
    /**
     * A dequeued event.
     *
     * @param lostBefore the number of events that were dropped immediately before this one
     */
    record Entry(long lostBefore, NotifyEvent event) {}

    private final int capacity;
    private final Runnable onDrop;
    private final Deque<NotifyEvent> queue = new ArrayDeque<>();
    private long dropped;
    private boolean closed;

    /**
     * Creates an empty queue.
     *
     * @param onDrop called once for each event that is dropped
     */
    EventBacklog(int capacity, Runnable onDrop) {
        this.capacity = capacity;
        this.onDrop = onDrop;
    }

    /** Adds an event without blocking. Does nothing after {@link #close}. */
    synchronized void add(NotifyEvent event) {
        if (closed) {
            return;
        }
        if (queue.size() >= capacity) {
            queue.removeFirst();
            dropped++;
            onDrop.run();
        }
        queue.addLast(event);
        notifyAll();
    }

    /** Waits for the next event. Returns empty once the queue is closed and drained. */
    synchronized Optional<Entry> take() throws InterruptedException {
        while (queue.isEmpty() && !closed) {
            wait();
        }
        if (queue.isEmpty()) {
            return Optional.empty();
        }
        Entry entry = new Entry(dropped, queue.removeFirst());
        dropped = 0;
        return Optional.of(entry);
    }

    /** Stops accepting events. */
    synchronized void close() {
        closed = true;
        notifyAll();
    }
}
