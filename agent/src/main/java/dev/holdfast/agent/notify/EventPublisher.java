package dev.holdfast.agent.notify;

import dev.holdfast.agent.control.RunDir;
import dev.holdfast.agent.notify.EventBacklog.StampedEvent;
import dev.holdfast.peer.net.Listener;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/** Publishes transitions, and priority changes if configured, to a FIFO and a Unix socket. */
public final class EventPublisher implements AutoCloseable {
    /** How many events may wait for one reader. */
    public static final int BACKLOG_CAPACITY = 1024;

    private static final Duration FLUSH_TIMEOUT = Duration.ofMillis(200);

    private final int capacity;
    private final Clock clock;
    private final LongAdder fifoLost = new LongAdder();
    private final LongAdder socketLost = new LongAdder();
    private final Map<String, StampedEvent> lastTransitions = new LinkedHashMap<>();
    private final List<EventBacklog> readers = new ArrayList<>();
    private @Nullable EventFifo fifo;
    private volatile @Nullable Listener socket;

    /** Starts without a FIFO and without a socket. */
    public EventPublisher() {
        this(BACKLOG_CAPACITY, Clock.systemUTC());
    }

    EventPublisher(int capacity, Clock clock) {
        this.capacity = capacity;
        this.clock = clock;
    }

    /** Passes an event on. Never blocks; may be called on the event loop. */
    public synchronized void publish(NotifyEvent event) {
        StampedEvent stamped = new StampedEvent(clock.instant(), event);
        if (event.state() == NotifyEvent.State.STOP) {
            lastTransitions.remove(event.subject());
        } else if (event.state().isTransition()) {
            lastTransitions.put(event.subject(), stamped);
        }
        readers.forEach(reader -> reader.add(stamped));
        if (fifo != null) {
            fifo.backlog().add(stamped);
        }
    }

    /** Forgets the last transitions of all other subjects. A renamed instance sends no STOP. */
    public synchronized void retainSubjects(Set<String> subjects) {
        lastTransitions.keySet().retainAll(subjects);
    }

    /** Sets the FIFO, or none, and creates it if needed. Does nothing if the path is unchanged. */
    public void writeTo(Optional<Path> path) {
        @Nullable EventFifo old;
        synchronized (this) {
            old = fifo;
            if (Optional.ofNullable(old).map(EventFifo::path).equals(path)) {
                return;
            }
            fifo = path.map(to ->
                            new EventFifo(to, new EventBacklog(capacity, fifoLost::increment), fifoLost::increment))
                    .orElse(null);
        }
        if (old != null) {
            old.close();
        }
    }

    /** Serves readers that connect to the event socket, until {@link #close}. */
    public void serve(RunDir runDir) throws IOException {
        socket = runDir.listen(RunDir.eventSocket(runDir.path()), client -> {
            EventBacklog reader = subscribe();
            var _ = client.closeFuture().addListener(_ -> unsubscribe(reader));
            EventSocket.serve(client, reader);
        });
    }

    /** The number of events that were dropped instead of written to the FIFO. */
    public long fifoLost() {
        return fifoLost.sum();
    }

    /** Events that a reader of the socket did not get, summed over the readers. */
    public long socketLost() {
        return socketLost.sum();
    }

    /** Waits briefly for pending events to be written, then stops. */
    @Override
    public void close() {
        @Nullable Listener serving;
        synchronized (this) {
            serving = socket;
            socket = null;
            readers.forEach(EventBacklog::close);
        }
        writeTo(Optional.empty());
        if (serving != null) {
            serving.awaitClients(FLUSH_TIMEOUT);
            serving.close();
        }
    }

    private synchronized EventBacklog subscribe() {
        EventBacklog reader = new EventBacklog(capacity, socketLost::increment);
        lastTransitions.values().forEach(reader::add);
        readers.add(reader);
        return reader;
    }

    private synchronized void unsubscribe(EventBacklog reader) {
        readers.remove(reader);
        reader.close();
    }
}
