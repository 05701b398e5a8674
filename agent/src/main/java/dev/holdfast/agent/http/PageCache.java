package dev.holdfast.agent.http;

import dev.holdfast.agent.http.HttpApi.Pages;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches a page for ten times as long as it took to build, but for 500 ms at most. Many clients together then cost
 * about a tenth of a core if a build takes up to 50 ms, and a single client gets current data.
 */
final class PageCache {
    private static final int CACHE_TIME_FACTOR = 10;
    private static final long MAX_CACHE_NANOS = Duration.ofMillis(500).toNanos();

    private final Supplier<Pages.Page> source;
    private @Nullable Answer latest;
    private long freshUntil;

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
    }

    PageCache(Supplier<Pages.Page> source) {
        this.source = source;
    }

    synchronized Answer get() {
        long start = System.nanoTime();
        Answer answer = latest;
        if (answer == null || start - freshUntil >= 0) {
            answer = new Answer(source.get());
            latest = answer;
            long end = System.nanoTime();
            freshUntil = end + Math.min(MAX_CACHE_NANOS, CACHE_TIME_FACTOR * (end - start));
        }
        return answer;
    }
}
