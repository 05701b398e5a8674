package dev.holdfast.agent.http;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves a {@link Feed} as server-sent events (WHATWG HTML, 9.2). A stream ends before the server's response timeout,
 * and the client reconnects. That timeout disconnects slow clients, so no stream stays open forever. Only
 * {@link ClientLimits} limits the number of streams: with a separate limit, one client could take all of them.
 */
public final class ServerSentEvents {
    private static final Logger LOG = LoggerFactory.getLogger(ServerSentEvents.class);

    /** Below {@link HttpExchange}'s limit of 30 s, with room for a last write. */
    static final Duration STREAM_LIFETIME = Duration.ofSeconds(25);

    /** The longest time between two events. After 1.5 s without one, the page treats the host as unreachable. */
    private static final Duration HEARTBEAT_INTERVAL = Duration.ofSeconds(1);

    private static final byte[] BEGIN = bytes("retry: 500\n\n");
    private static final byte[] HEARTBEAT = bytes("event: beat\ndata: 1\n\n");

    private final Feed feed;
    private final Map<HttpRefusal, Long> refusals = new EnumMap<>(HttpRefusal.class);
    private byte @Nullable [] latestPart;
    private long latestNumber;

    public ServerSentEvents(Feed feed) {
        this.feed = feed;
    }

    /** How many clients were refused so far; absent is zero. */
    public Map<HttpRefusal, Long> refusals() {
        synchronized (refusals) {
            return Map.copyOf(refusals);
        }
    }

    /** Streams events until the stream's lifetime ends or the client disconnects. */
    void serve(HttpExchange exchange) {
        long end = System.nanoTime() + STREAM_LIFETIME.toNanos();
        try {
            byte[] next = BEGIN;
            long lastSent = 0;
            while (exchange.part(next) && end - System.nanoTime() > 0) {
                Optional<Feed.Version> version = feed.next(lastSent, HEARTBEAT_INTERVAL);
                lastSent = version.map(Feed.Version::number).orElse(lastSent);
                next = version.map(this::encoded).orElse(HEARTBEAT);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Encodes each version once, so that all clients share the bytes. */
    private synchronized byte[] encoded(Feed.Version version) {
        byte[] part = latestPart;
        if (part == null || version.number() != latestNumber) {
            part = bytes("event: cluster\ndata: " + version.json() + "\n\n");
            latestPart = part;
            latestNumber = version.number();
        }
        return part;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Counts a refused client. */
    void refused(HttpRefusal reason) {
        LOG.debug("HTTP refuses a client: {}: {}", reason.label(), reason.text());
        synchronized (refusals) {
            refusals.merge(reason, 1L, Long::sum);
        }
    }

    /**
     * A changing value of which only the latest version matters. A slow reader skips versions, so nothing queues up in
     * memory.
     */
    public interface Feed {
        /**
         * One version of the value.
         *
         * @param number greater than that of every earlier version
         * @param json on one line
         */
        record Version(long number, String json) {}

        /**
         * Waits for a version newer than the given one. Several virtual threads may call this at once.
         *
         * @param afterVersion a version number; 0 accepts any version
         * @param timeout how long to wait
         * @return empty if there was none in time
         */
        Optional<Version> next(long afterVersion, Duration timeout) throws InterruptedException;
    }
}
