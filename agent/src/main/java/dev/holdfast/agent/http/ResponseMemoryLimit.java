package dev.holdfast.agent.http;

import java.io.IOException;
import java.net.Socket;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Limits the memory for responses that clients have not read yet. Clients share one copy of a page, but a slow client
 * keeps an old copy in memory. Above the limit, it disconnects the clients that have been reading longest.
 */
final class ResponseMemoryLimit {
    /** The limit for all unread responses, in bytes. */
    static final long MAX_BYTES = 8 << 20;

    /** A write that fails after this long counts as a slow reader, not as a normal disconnect. */
    private static final long SLOW_NANOS = 2_000_000_000L;

    private final Consumer<HttpRefusal> refusals;

    /** Pending writes, oldest first. */
    private final Map<Socket, byte[]> unread = new LinkedHashMap<>();

    /** @param refusals called for each client that is disconnected for reading too slowly */
    ResponseMemoryLimit(Consumer<HttpRefusal> refusals) {
        this.refusals = refusals;
    }

    /** Sends a part of an array that may be shared with other clients. */
    void write(Socket client, byte[] bytes, int offset, int length) throws IOException {
        long start = System.nanoTime();
        boolean written = false;
        register(client, bytes);
        try {
            client.getOutputStream().write(bytes, offset, length);
            written = true;
        } finally {
            boolean evicted = !unregister(client);
            if (!written && (evicted || System.nanoTime() - start > SLOW_NANOS)) {
                refusals.accept(HttpRefusal.SLOW_READER);
            }
        }
    }

    private synchronized void register(Socket client, byte[] bytes) throws IOException {
        unread.put(client, bytes);
        Iterator<Socket> oldestFirst = unread.keySet().iterator();
        while (unread.size() > 1 && size() > MAX_BYTES) {
            Socket slow = oldestFirst.next();
            oldestFirst.remove();
            slow.close();
        }
    }

    private synchronized boolean unregister(Socket client) {
        return unread.remove(client) != null;
    }

    private long size() {
        Set<byte[]> distinct = Collections.newSetFromMap(new IdentityHashMap<>());
        distinct.addAll(unread.values());
        return distinct.stream().mapToLong(bytes -> bytes.length).sum();
    }
}
