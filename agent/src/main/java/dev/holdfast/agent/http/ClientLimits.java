package dev.holdfast.agent.http;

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

/** Limits what all HTTP clients together may hold, so that one who sends and reads promptly is never locked out. */
final class ClientLimits {
    /** Above this, the network with the most connections loses its oldest. */
    static final int MAX_CLIENTS = 128;

    /**
     * The limit for unread answers. Clients share one copy of a page, but a slow client keeps an old copy in memory.
     * Above the limit, those who have been reading longest are disconnected.
     */
    static final long MAX_BYTES = 8 << 20;

    private final Consumer<HttpRefusal> refusals;

    // Both have the oldest first.
    private final SequencedMap<Channel, ByteBuffer> networks = new LinkedHashMap<>();
    private final SequencedMap<Channel, byte[]> unread = new LinkedHashMap<>();

    ClientLimits(Consumer<HttpRefusal> refusals) {
        this.refusals = refusals;
    }

    void admit(Channel client) {
        byte[] address =
                ((InetSocketAddress) client.remoteAddress()).getAddress().getAddress();
        // An IPv4 address, or the /64 of an IPv6 address, because one host can use any address in it.
        networks.put(client, ByteBuffer.wrap(address, 0, Math.min(address.length, Long.BYTES)));
        var _ = client.closeFuture().addListener(_ -> networks.remove(client));
        if (networks.size() > MAX_CLIENTS) {
            Map<ByteBuffer, List<Channel>> byNetwork = new LinkedHashMap<>();
            networks.forEach((each, network) ->
                    byNetwork.computeIfAbsent(network, _ -> new ArrayList<>()).add(each));
            refusals.accept(HttpRefusal.TOO_MANY_CONNECTIONS);
            NetworkLoop.reset(Collections.max(byNetwork.values(), Comparator.comparingInt(List::size))
                    .getFirst());
        }
    }

    /** Sends a message whose content is {@code shared}. Only this method may be called outside the loop. */
    ChannelFuture write(Channel client, Object message, byte[] shared) {
        var sent = client.newPromise().addListener(_ -> unread.remove(client));
        client.eventLoop().execute(() -> {
            unread.put(client, shared);
            var _ = client.writeAndFlush(message, sent);
            // Arrays are equal only to themselves, so a shared one counts once.
            while (unread.size() > 1
                    && unread.values().stream()
                                    .distinct()
                                    .mapToLong(bytes -> bytes.length)
                                    .sum()
                            > MAX_BYTES) {
                cutOff(unread.sequencedKeySet().getFirst());
            }
        });
        return sent;
    }

    /** Disconnects a client, and counts it if it has not read its answer. */
    void cutOff(Channel client) {
        if (unread.remove(client) == null) {
            NetworkLoop.close(client);
        } else {
            refusals.accept(HttpRefusal.SLOW_READER);
            NetworkLoop.reset(client);
        }
    }
}
