package dev.holdfast.agent.api.http;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Pushes the cluster's status to the status page as server-sent events (WHATWG HTML, section 9.2).
 *
 * <p>Each stream ends before the server's response timeout, and the browser then reconnects. The number of streams is
 * limited only by {@link ClientLimits}, because a single client could use up a separate quota and lock out the others.
 */
public final class ServerSentEvents {

    /** Shorter than {@link HttpExchange}'s response timeout of 30 s, to leave time for a final write. */
    static final Duration STREAM_LIFETIME = Duration.ofSeconds(25);

    /** The longest time between two events. After 1.5 s without one, the page treats the host as unreachable. */
    private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(1);

    /** The first chunk of a stream. It makes the browser reconnect 500 ms after the stream ends. */
    private static final byte[] RECONNECT_DELAY_FIELD = bytes("retry: 500\n\n");

    private static final byte[] HEARTBEAT = bytes("event: beat\ndata: 1\n\n");

    private final Feed feed;

    // The cache of encode(): a version's bytes and its number. Guarded by this object's lock.
    private byte @Nullable [] latestChunk;
    private long latestNumber;

    public ServerSentEvents(Feed feed) {
        this.feed = feed;
    }

    /** Streams events until the stream's lifetime ends or the client disconnects. Each client has its own thread. */
    void serve(HttpExchange exchange) {
        long deadline = System.nanoTime() + STREAM_LIFETIME.toNanos();
        try {
            boolean connected = exchange.writeChunk(RECONNECT_DELAY_FIELD);
            long lastSent = Feed.BEFORE_FIRST_VERSION;
            while (connected && deadline - System.nanoTime() > 0) {
                Optional<Feed.Version> update = feed.next(lastSent, HEARTBEAT_INTERVAL);
                lastSent = update.map(Feed.Version::number).orElse(lastSent);
                connected = exchange.writeChunk(update.map(this::encode).orElse(HEARTBEAT));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Encodes each version once, so that all clients share the bytes. */
    private synchronized byte[] encode(Feed.Version version) {
        byte[] chunk = latestChunk;
        if (chunk == null || version.number() != latestNumber) {
            chunk = bytes("event: cluster\ndata: " + version.json() + "\n\n");
            latestChunk = chunk;
            latestNumber = version.number();
        }
        return chunk;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /**
     * A changing value of which only the latest version matters. A slow reader skips versions, so nothing queues up in
     * memory.
     */
    public interface Feed {
        /** A number below that of every version, with which {@link #next} accepts any version. */
        long BEFORE_FIRST_VERSION = 0;

        /**
         * One version of the value.
         *
         * @param number increases with each version
         * @param json the value as a single line of JSON
         */
        record Version(long number, String json) {}

        /**
         * Waits for a version newer than the given one. Several virtual threads may call this at once.
         *
         * @param afterVersion the number of the last version that the caller has, or {@link #BEFORE_FIRST_VERSION}
         * @param timeout how long to wait
         * @return the new version, or empty if none was published before the timeout
         */
        Optional<Version> next(long afterVersion, Duration timeout) throws InterruptedException;
    }
}
