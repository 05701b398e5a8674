package dev.holdfast.agent.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.api.http.HttpApi.Pages;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

/** Tests that constant requests cause only occasional rebuilds of a page. */
class PageCacheTest {
    @Test
    void sharesEachBuildForTenTimesItsBuildTime() {
        AtomicInteger builds = new AtomicInteger();
        long buildNanos = 20_000_000;
        PageCache cache = new PageCache(() -> {
            long end = System.nanoTime() + buildNanos;
            while (System.nanoTime() < end) {
                LockSupport.parkNanos(end - System.nanoTime());
            }
            return new Pages.Page(200, "text/plain", "page " + builds.incrementAndGet());
        });
        Set<byte[]> bodies = Collections.newSetFromMap(new IdentityHashMap<>());
        long start = System.nanoTime();
        while (builds.get() < 3) {
            bodies.add(cache.get().syncUninterruptibly().getNow().body());
        }
        // Three builds have two cache periods between them, and all requests of a period get the same array.
        long cachePeriodNanos = 10 * buildNanos;
        assertThat(System.nanoTime() - start).isGreaterThan(2 * cachePeriodNanos);
        assertThat(bodies).hasSize(3);
    }
}
