package dev.holdfast.vrrp.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.util.Collections;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(60)
class EngineLoopTest {
    private static final long MILLI = 1_000_000;

    private final EngineLoop loop = new EngineLoop(work -> new Thread(work, "loop-test"));

    @AfterEach
    void shutDown() {
        loop.shutdown().join();
    }

    /** A timer that fires once, and records when. */
    private final class Once {
        private long deadline;
        private final CompletableFuture<Long> met = new CompletableFuture<>();
        private final Timers.Timer timer = loop.create(() -> deadline, this::expire);

        private void expire(long now) {
            deadline = Long.MAX_VALUE;
            met.complete(now);
        }

        /** Sets the deadline, and returns it. Call this on the loop. */
        long setIn(long millis) {
            deadline = EngineLoop.now() + millis * MILLI;
            timer.update();
            return deadline;
        }
    }

    private Once in(long millis) {
        Once once = new Once();
        loop.call(() -> once.setIn(millis)).join();
        return once;
    }

    @Test
    void timerClockMatchesJvmClock() throws Exception {
        long before = EngineLoop.now();
        long met = in(50).met.get(10, TimeUnit.SECONDS);
        assertThat(met).isBetween(before + 50 * MILLI, EngineLoop.now());
    }

    @ParameterizedTest
    @CsvSource({"1, 50", "60000, 50"})
    void followsMovedDeadline(long firstMillis, long secondMillis) throws Exception {
        Once once = new Once();
        long deadline = loop.call(() -> {
                    once.setIn(firstMillis);
                    return once.setIn(secondMillis);
                })
                .join();

        assertThat(once.met.get(10, TimeUnit.SECONDS)).isGreaterThanOrEqualTo(deadline);
    }

    @Test
    void canceledTimerDoesNotFire() throws Exception {
        Once canceled = new Once();
        loop.call(() -> {
                    canceled.setIn(1);
                    canceled.timer.cancel();
                    return true;
                })
                .join();

        in(20).met.get(10, TimeUnit.SECONDS);
        assertThat(canceled.met).isNotDone();
    }

    @Test
    void retriesFailingOverdueTimerOncePerMillisecond() throws Exception {
        BlockingQueue<Long> firings = new LinkedBlockingQueue<>();
        Timers.Timer timer = loop.create(() -> firings.size() < 3 ? 0 : Long.MAX_VALUE, now -> {
            firings.add(now);
            throw new IllegalStateException("on purpose");
        });
        loop.call(() -> {
                    timer.update();
                    return true;
                })
                .join();

        await().until(() -> firings.size() == 3);
        assertThat(Collections.max(firings) - Collections.min(firings)).isGreaterThanOrEqualTo(2 * MILLI);
    }

    @Test
    void laterDeadlineDoesNotDelayEarlierOne() throws Exception {
        Once late = in(60_000);
        Once early = in(20);
        early.met.get(10, TimeUnit.SECONDS);
        assertThat(late.met).isNotDone();
    }

    @Test
    void expiresPastDeadlineImmediately() throws Exception {
        in(-1_000).met.get(10, TimeUnit.SECONDS);
    }

    @Test
    void survivesFailingTask() {
        assertThatThrownBy(() -> loop.call(() -> {
                            throw new IllegalStateException("on purpose");
                        })
                        .join())
                .hasRootCauseMessage("on purpose");
        assertThat(loop.call(() -> 42).join()).isEqualTo(42);
    }

    @Test
    void rejectsTaskAfterStop() {
        loop.shutdown().join();
        assertThatThrownBy(() -> loop.call(() -> 42).join()).hasMessageContaining("the engine is stopped");
    }
}
