package dev.holdfast.agent.http;

import dev.holdfast.agent.http.HttpApi.Pages;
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
 * Caches a page for ten times as long as it took to build, but for 500 ms at most. Many clients together then cost
 * about a tenth of a core if a build takes up to 50 ms, and a single client gets current data.
 */
final class PageCache {
    private static final Logger LOG = LoggerFactory.getLogger(PageCache.class);
    private static final int CACHE_TIME_FACTOR = 10;
    private static final long MAX_CACHE_NANOS = Duration.ofMillis(500).toNanos();

    private final Supplier<Pages.Page> source;
    private @Nullable Promise<Answer> latest;
    private volatile long freshUntil;

    /**
     * A page as it is sent.
     *
     * @param body shared, never changed
     */
    @SuppressWarnings("ArrayRecordComponent")
    record Answer(int status, String contentType, byte[] body) {
        Answer(Pages.Page page) {
            this(page.status(), page.contentType(), page.body().getBytes(StandardCharsets.UTF_8));
        }

        static Answer text(int status, String line) {
            return new Answer(new Pages.Page(status, "text/plain; charset=utf-8", line + "\n"));
        }
    }

    PageCache(Supplier<Pages.Page> source) {
        this.source = source;
    }

    /** Never blocks and never fails. One thread builds the page, however many clients wait for it. */
    Future<Answer> get() {
        if (latest == null || (latest.isDone() && System.nanoTime() - freshUntil >= 0)) {
            Promise<Answer> next = NetworkLoop.LOOP.newPromise();
            Thread.startVirtualThread(() -> build(next));
            latest = next;
        }
        return latest;
    }

    private void build(Promise<Answer> result) {
        long start = System.nanoTime();
        Answer answer = Answer.text(500, "the agent failed to answer; its log says why");
        try {
            answer = new Answer(source.get());
        } catch (RuntimeException e) {
            LOG.error("an HTTP request failed", e);
        } finally {
            long end = System.nanoTime();
            freshUntil = end + Math.min(MAX_CACHE_NANOS, CACHE_TIME_FACTOR * (end - start));
            result.trySuccess(answer);
        }
    }
}
