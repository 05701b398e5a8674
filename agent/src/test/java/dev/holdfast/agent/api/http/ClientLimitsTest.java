package dev.holdfast.agent.api.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.peer.net.Listener;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the memory limit for pending responses, with real sockets whose clients never read. */
@Timeout(120)
class ClientLimitsTest {
    private static final int QUARTER_OF_LIMIT = (int) (ClientLimits.MAX_UNREAD_BYTES / 4);

    private final AtomicInteger disconnects = new AtomicInteger();
    private final ClientLimits limits = new ClientLimits(_ -> disconnects.incrementAndGet());
    private final List<Socket> sockets = new ArrayList<>();
    private final List<Listener> listeners = new ArrayList<>();

    @AfterEach
    void close() throws IOException {
        listeners.forEach(Listener::close);
        for (Socket socket : sockets) {
            socket.close();
        }
    }

    /** Starts writing the body to a new client, and returns the server's side of the connection. */
    private Channel respondToNewClient(byte[] body) throws IOException {
        CompletableFuture<Channel> written = new CompletableFuture<>();
        listeners.add(new Listener(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 1, client -> {
            // A small send buffer keeps the response pending, because the kernel cannot take all of it.
            client.config().setOption(ChannelOption.SO_SNDBUF, 4096);
            var _ = limits.write(client, Unpooled.wrappedBuffer(body), body);
            // write() queues a task on the event loop. This task runs after that one, and so after any eviction.
            client.eventLoop().execute(() -> written.complete(client));
        }));
        sockets.add(new Socket());
        sockets.getLast().connect(listeners.getLast().address());
        return written.join();
    }

    @Test
    void countsSharedResponseOnce() throws IOException {
        byte[] page = new byte[QUARTER_OF_LIMIT * 2];
        List<Channel> clients = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            clients.add(respondToNewClient(page));
        }
        assertThat(clients).allMatch(Channel::isOpen);
        assertThat(clients)
                .as("the pending buffer wraps the page without copying it")
                .map(client -> (ByteBuf) client.unsafe().outboundBuffer().current())
                .allSatisfy(unsent -> assertThat(unsent.array()).isSameAs(page));
        assertThat(disconnects).hasValue(0);
    }

    @Test
    void disconnectsOldestReadersAboveMemoryLimit() throws IOException {
        List<Channel> clients = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            clients.add(respondToNewClient(new byte[QUARTER_OF_LIMIT]));
        }
        // Four responses fit within the limit, so the fifth and the sixth each evict the oldest client.
        assertThat(clients.subList(0, 2)).noneMatch(Channel::isOpen);
        assertThat(clients.subList(2, 6)).allMatch(Channel::isOpen);
        await().untilAtomic(disconnects, org.hamcrest.Matchers.is(2));
    }
}
