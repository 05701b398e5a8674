package dev.holdfast.agent.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.http.HttpApi.Pages;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class PageCacheTest {
    @Test
    void howeverManyAskItIsMadeForATenthOfTheTimeAndAllAreSentTheSameBytes() {
        AtomicInteger made = new AtomicInteger();
        long making = 20_000_000;
        PageCache page = new PageCache(() -> {
            long end = System.nanoTime() + making;
            while (System.nanoTime() < end) {
                LockSupport.parkNanos(end - System.nanoTime());
            }
            return new Pages.Page(200, "text/plain", "page " + made.incrementAndGet());
        });
        Set<byte[]> bodies = Collections.newSetFromMap(new IdentityHashMap<>());
        long start = System.nanoTime();
        while (made.get() < 3) {
            bodies.add(page.get().syncUninterruptibly().getNow().body());
        }
        assertThat(System.nanoTime() - start).isGreaterThan(2 * 10 * making);
        assertThat(bodies).hasSize(3);
    }
}
