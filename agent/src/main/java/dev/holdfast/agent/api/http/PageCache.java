package dev.holdfast.agent.api.http;

import dev.holdfast.agent.api.http.HttpApi.Pages;
import dev.holdfast.peer.net.NetworkLoop;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches one HTTP page, to limit the CPU time that clients can consume. A page is cached for ten times as long
 * as it took to build, but for 500 ms at most, so that its data stays current.
 *
 * <p>If a build takes up to 50 ms, any number of clients therefore cost about a tenth of a core. Slower builds
 * take a larger share, but only one runs at a time.
 */
final class PageCache {
    private static final Logger LOG = LoggerFactory.getLogger(PageCache.class);
    private static final int CACHE_TIME_FACTOR = 10;
    private static final long MAX_CACHE_NANOS = Duration.ofMillis(500).toNanos();

    private final Supplier<Pages.Page> source;
    /** The running or most recent build; null before the first request. Only the event loop uses this field. */
    private @Nullable Promise<Response> latest;
    /** The {@link System#nanoTime} at which {@link #latest} expires. The builder sets it before it completes. */
    private volatile long expiryNanos;

    /**
     * An encoded HTTP response.
     *
     * @param body is shared by all clients and must not be modified
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Response(int status, String contentType, byte[] body) {
        Response(Pages.Page page) {
            this(page.status(), page.contentType(), page.body().getBytes(StandardCharsets.UTF_8));
        }

        static Response text(int status, String line) {
            return new Response(new Pages.Page(status, "text/plain; charset=utf-8", line + "\n"));
        }
    }

    PageCache(Supplier<Pages.Page> source) {
        this.source = source;
    }

    /**
     * Returns the cached page, or starts one build that all waiting clients share. The future never fails; an error
     * becomes a 500 response. Must be called on the event loop.
     */
    Future<Response> get() {
        if (latest == null || (latest.isDone() && hasExpired())) {
            Promise<Response> next = NetworkLoop.LOOP.newPromise();
            Thread.startVirtualThread(() -> build(next));
            latest = next;
        }
        return latest;
    }

    private boolean hasExpired() {
        return System.nanoTime() - expiryNanos >= 0;
    }

    private void build(Promise<Response> result) {
        long start = System.nanoTime();
        Response response = Response.text(500, "the agent failed to answer; its log says why");
        try {
            response = new Response(source.get());
        } catch (RuntimeException e) {
            LOG.error("an HTTP request failed", e);
        } finally {
            long end = System.nanoTime();
            expiryNanos = end + Math.min(MAX_CACHE_NANOS, CACHE_TIME_FACTOR * (end - start));
            result.trySuccess(response);
        }
    }
}
