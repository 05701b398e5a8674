package dev.holdfast.agent.notify;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;

/**
 * The event queue of the FIFO. A full queue drops its oldest event, so the latest state always arrives. The next
 * entry carries the number of dropped events.
 */
final class EventBacklog {
    /**
     * What the reader gets.
     *
     * @param lostBefore how many events were dropped right before this one
     */
    record Entry(long lostBefore, NotifyEvent event) {}

    private final int capacity;
    private final Runnable onDrop;
    private final Deque<NotifyEvent> waiting = new ArrayDeque<>();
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

    /** Returns at once. */
    synchronized void add(NotifyEvent event) {
        if (closed) {
            return;
        }
        if (waiting.size() >= capacity) {
            waiting.removeFirst();
            dropped++;
            onDrop.run();
        }
        waiting.addLast(event);
        notifyAll();
    }

    /** Waits for the next event; empty once it is closed and everything was taken. */
    synchronized Optional<Entry> take() throws InterruptedException {
        while (waiting.isEmpty() && !closed) {
            wait();
        }
        if (waiting.isEmpty()) {
            return Optional.empty();
        }
        Entry entry = new Entry(dropped, waiting.removeFirst());
        dropped = 0;
        return Optional.of(entry);
    }

    /** Stops accepting events. */
    synchronized void close() {
        closed = true;
        notifyAll();
    }
}
