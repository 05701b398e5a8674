package dev.holdfast.agent.notify;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams events to each client: first the last transition of each instance, then every new event. Each is one line of
 * JSON, for example
 * {@code {"time":"2026-01-02T03:04:05Z","type":"INSTANCE","name":"VI_1","state":"MASTER","priority":100}}. A slow
 * client blocks nobody. It gets {@code {"type":"LOST","count":3}} in place of three dropped events.
 */
final class EventSocket implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(EventSocket.class);
    private static final int MAX_CLIENTS = 16;
    private static final Duration FLUSH_TIMEOUT = Duration.ofMillis(200);

    private final ServerSocketChannel server;
    private final Supplier<EventBacklog> subscribe;
    private final Consumer<EventBacklog> unsubscribe;
    private final Set<Client> clients = ConcurrentHashMap.newKeySet();

    private record Client(SocketChannel channel, EventBacklog backlog, Thread writer) {}

    /**
     * Starts accepting clients.
     *
     * @param subscribe creates a backlog that receives events
     * @param unsubscribe removes that backlog
     */
    EventSocket(ServerSocketChannel server, Supplier<EventBacklog> subscribe, Consumer<EventBacklog> unsubscribe) {
        this.server = server;
        this.subscribe = subscribe;
        this.unsubscribe = unsubscribe;
        Thread.ofVirtual().name("events").start(this::accept);
    }

    /** Waits briefly for pending events to be written, then stops. */
    @Override
    public void close() {
        closeQuietly(server);
        clients.forEach(client -> client.backlog().close());
        long deadline = System.nanoTime() + FLUSH_TIMEOUT.toNanos();
        for (Client client : clients) {
            try {
                client.writer().join(Duration.ofNanos(Math.max(0, deadline - System.nanoTime())));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            closeQuietly(client.channel());
        }
    }

    private void accept() {
        while (server.isOpen()) {
            try {
                SocketChannel channel = server.accept();
                if (clients.size() < MAX_CLIENTS) {
                    serve(channel);
                } else {
                    channel.close();
                }
            } catch (ClosedChannelException e) {
                return;
            } catch (IOException e) {
                LOG.warn("the event socket can't accept a connection: {}", e.getMessage());
                try {
                    // Out of descriptors, most likely: without a pause this loop would take a whole core.
                    Thread.sleep(FLUSH_TIMEOUT);
                } catch (InterruptedException interrupted) {
                    return;
                }
            }
        }
    }

    private void serve(SocketChannel channel) {
        EventBacklog backlog = subscribe.get();
        Thread writer = Thread.ofVirtual().name("event-client").unstarted(() -> write(channel, backlog));
        Client client = new Client(channel, backlog, writer);
        clients.add(client);
        writer.start();
        // Clients send nothing. Read only to detect a disconnect while the writer is idle.
        Thread.ofVirtual().name("event-client-end").start(() -> {
            try {
                ByteBuffer ignored = ByteBuffer.allocate(512);
                while (channel.read(ignored) >= 0) {
                    ignored.clear();
                }
            } catch (IOException e) {
                LOG.debug("an event reader disconnected: {}", e.toString());
            } finally {
                unsubscribe.accept(backlog);
                backlog.close();
                try {
                    writer.join(FLUSH_TIMEOUT);
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
                closeQuietly(channel);
                clients.remove(client);
            }
        });
    }

    private static void write(SocketChannel channel, EventBacklog backlog) {
        try {
            for (Optional<EventBacklog.Entry> entry = backlog.take(); entry.isPresent(); entry = backlog.take()) {
                ByteBuffer lines = ByteBuffer.wrap(lines(entry.get()).getBytes(StandardCharsets.UTF_8));
                while (lines.hasRemaining()) {
                    channel.write(lines);
                }
            }
        } catch (IOException e) {
            LOG.debug("an event reader disconnected: {}", e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            closeQuietly(channel);
        }
    }

    private static String lines(EventBacklog.Entry entry) {
        NotifyEvent event = entry.event().event();
        String lost = entry.lostBefore() == 0
                ? ""
                : JsonNodeFactory.instance.objectNode().put("type", "LOST").put("count", entry.lostBefore()) + "\n";
        return lost
                + JsonNodeFactory.instance
                        .objectNode()
                        .put("time", entry.event().time().toString())
                        .put("type", event.kind().name())
                        .put("name", event.name())
                        .put("state", event.state().name())
                        .put("priority", event.priority())
                + "\n";
    }

    private static void closeQuietly(AutoCloseable closeable) {
        try {
            closeable.close();
        } catch (Exception e) {
            LOG.debug("an event socket can't be closed: {}", e.toString());
        }
    }
}
