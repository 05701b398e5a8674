package dev.holdfast.agent.failover.notify;

import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Publishes VRRP transitions and priority changes to a named pipe, like keepalived's {@code notify_fifo}. A
 * reload can replace or remove the pipe. This class is thread-safe.
 */
public final class EventPublisher implements AutoCloseable {
    /** How many events may wait for the reader. */
    public static final int BACKLOG_CAPACITY = 1024;

    private final int capacity;
    private final LongAdder droppedEvents = new LongAdder();
    private @Nullable EventFifo fifo;

    /** Starts without a FIFO. */
    public EventPublisher() {
        this(BACKLOG_CAPACITY);
    }

    EventPublisher(int capacity) {
        this.capacity = capacity;
    }

    /** Queues an event for the FIFO. Never blocks, so it may be called on the event loop. */
    public synchronized void publish(NotifyEvent event) {
        if (fifo != null) {
            fifo.backlog().add(event);
        }
    }

    /** Switches to a FIFO, which is created if necessary, or to none. Does nothing if the path is unchanged. */
    public void writeTo(Optional<Path> path) {
        EventFifo old;
        synchronized (this) {
            old = fifo;
            if (Optional.ofNullable(old).map(EventFifo::path).equals(path)) {
                return;
            }
            fifo = path.map(newPath -> new EventFifo(
                            newPath, new EventBacklog(capacity, droppedEvents::increment), droppedEvents::increment))
                    .orElse(null);
        }
        if (old != null) {
            old.close();
        }
    }

    /** Returns the number of events that were dropped instead of written to the FIFO. */
    public long droppedEvents() {
        return droppedEvents.sum();
    }

    /** Waits briefly for pending events to be written, then stops. */
    @Override
    public void close() {
        writeTo(Optional.empty());
    }
}
