package dev.holdfast.agent.api.http;

import dev.holdfast.agent.monitoring.status.host.HttpRefusal;
import dev.holdfast.peer.net.NetworkLoop;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Consumer;

/**
 * Limits the total number of HTTP connections and the memory that their responses use. When a limit is reached, the
 * greediest or slowest client is evicted instead of rejecting new ones, so that a well-behaved client is never locked
 * out. Except for {@link #write}, all methods must be called on the event loop.
 */
final class ClientLimits {
    private static final int IPV6_PREFIX_BYTES = 8;

    /** Above this many connections, the source network with the most connections loses its oldest one. */
    static final int MAX_CLIENTS = 128;

    /**
     * The limit for responses that clients have not read yet. Clients share one copy of a page, but a slow client
     * keeps an outdated copy in memory. Above the limit, the clients with the oldest responses are disconnected.
     */
    static final long MAX_UNREAD_BYTES = 8 << 20;

    private final Consumer<HttpRefusal> refusals;

    /** The source network of each open connection, oldest first. A ByteBuffer compares by content, unlike an array. */
    private final SequencedMap<Channel, ByteBuffer> networkByClient = new LinkedHashMap<>();

    /** The body that is still being sent to each client, oldest first. */
    private final SequencedMap<Channel, byte[]> unread = new LinkedHashMap<>();

    ClientLimits(Consumer<HttpRefusal> refusals) {
        this.refusals = refusals;
    }

    /** Registers a new connection, and evicts another one if there are too many. */
    void admit(Channel client) {
        byte[] address =
                ((InetSocketAddress) client.remoteAddress()).getAddress().getAddress();
        // Group clients by IPv4 address or by IPv6 /64 prefix, because one host can use any address in a /64.
        networkByClient.put(client, ByteBuffer.wrap(address, 0, Math.min(address.length, IPV6_PREFIX_BYTES)));
        var _ = client.closeFuture().addListener(_ -> networkByClient.remove(client));
        if (networkByClient.size() > MAX_CLIENTS) {
            evictOldestClientOfBusiestNetwork();
        }
    }

    private void evictOldestClientOfBusiestNetwork() {
        Map<ByteBuffer, List<Channel>> byNetwork = new LinkedHashMap<>();
        networkByClient.forEach((channel, network) ->
                byNetwork.computeIfAbsent(network, _ -> new ArrayList<>()).add(channel));
        List<Channel> busiestNetwork = Collections.max(byNetwork.values(), Comparator.comparingInt(List::size));
        refusals.accept(HttpRefusal.TOO_MANY_CONNECTIONS);
        NetworkLoop.reset(busiestNetwork.getFirst());
    }

    /** Writes a message, and counts its body toward the memory limit until it is sent. Any thread may call this. */
    ChannelFuture write(Channel client, Object message, byte[] body) {
        var sent = client.newPromise().addListener(_ -> unread.remove(client));
        client.eventLoop().execute(() -> {
            unread.put(client, body);
            var _ = client.writeAndFlush(message, sent);
            // The last client is spared, so that a response larger than the limit can still be delivered.
            while (unread.size() > 1 && unreadBytes() > MAX_UNREAD_BYTES) {
                disconnect(unread.sequencedKeySet().getFirst());
            }
        });
        return sent;
    }

    private long unreadBytes() {
        // Arrays are compared by identity, so a body that several clients share counts once.
        return unread.values().stream()
                .distinct()
                .mapToLong(body -> body.length)
                .sum();
    }

    /** Disconnects a client, and counts it as a slow reader if its response is still pending. */
    void disconnect(Channel client) {
        boolean hadPendingResponse = unread.remove(client) != null;
        if (hadPendingResponse) {
            refusals.accept(HttpRefusal.SLOW_READER);
            // A TCP reset also frees the data that is queued in the kernel.
            NetworkLoop.reset(client);
        } else {
            NetworkLoop.close(client);
        }
    }
}
