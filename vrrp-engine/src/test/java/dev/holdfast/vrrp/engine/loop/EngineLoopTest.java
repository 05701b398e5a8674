package dev.holdfast.vrrp.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.vrrp.engine.ffi.Libc;
import java.lang.foreign.Arena;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class EngineLoopTest {
    private static final long MILLI = 1_000_000;

    private final EngineLoop loop = new EngineLoop(work -> new Thread(work, "loop-test"));

    @BeforeEach
    void openTimer() {
        loop.call(() -> {
                    loop.openTimer(new Libc(Arena.ofAuto()), Arena.ofAuto());
                    return true;
                })
                .join();
    }

    @AfterEach
    void end() {
        loop.call(() -> {
                    loop.closeTimer();
                    return true;
                })
                .exceptionally(_ -> true)
                .join();
        loop.shutdown().join();
    }

    /** A deadline that says when it was met. */
    private static final class Once extends DeadlineQueue.Entry {
        private long deadline;
        private boolean pressing;
        private final CompletableFuture<Long> met = new CompletableFuture<>();

        @Override
        protected long deadlineNanos() {
            return deadline;
        }

        @Override
        protected boolean isPrecise() {
            return pressing;
        }

        @Override
        protected void expire(long now) {
            deadline = Long.MAX_VALUE;
            met.complete(now);
        }
    }

    private Once in(long millis) {
        Once once = new Once();
        loop.call(() -> {
                    once.deadline = EngineLoop.now() + millis * MILLI;
                    loop.deadlines().update(once);
                    return true;
                })
                .join();
        return once;
    }

    @Test
    void timerClockMatchesJvmClock() throws Exception {
        long before = EngineLoop.now();
        long met = in(50).met.get(10, TimeUnit.SECONDS);
        assertThat(met - before).isBetween(50 * MILLI, 5_000 * MILLI);
    }

    @Test
    void neverExpiresPreciseDeadlineEarly() throws Exception {
        for (int i = 1; i <= 20; i++) {
            Once once = new Once();
            once.pressing = true;
            long at = EngineLoop.now() + i * MILLI / 4;
            loop.call(() -> {
                        once.deadline = at;
                        loop.deadlines().update(once);
                        return true;
                    })
                    .join();
            assertThat(once.met.get(10, TimeUnit.SECONDS)).isGreaterThanOrEqualTo(at);
        }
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

    /** Wakes the loop often, and records the most CPU time that the loop used between two wake-ups. */
    private static final class Ticker extends DeadlineQueue.Entry {
        private static final long INTERVAL = MILLI / 10;

        private long deadline;
        private long cpuNanos = cpuNanos();
        private volatile long mostCpuNanos;
        private final AtomicInteger ticks = new AtomicInteger();

        private static long cpuNanos() {
            return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        }

        @Override
        protected long deadlineNanos() {
            return deadline;
        }

        @Override
        protected void expire(long now) {
            long before = cpuNanos;
            cpuNanos = cpuNanos();
            mostCpuNanos = Math.max(mostCpuNanos, cpuNanos - before);
            ticks.incrementAndGet();
            deadline = EngineLoop.now() + INTERVAL;
        }
    }

    /** Ties the calling thread to the first CPU that this process may use. */
    private static void pinToOneCpu() throws Exception {
        String cpu =
                Files.readString(Path.of("/proc/self/status")).replaceAll("(?s).*Cpus_allowed_list:\\s*(\\d+).*", "$1");
        String thread = Path.of("/proc/thread-self").toRealPath().getFileName().toString();
        assertThat(new ProcessBuilder("taskset", "-pc", cpu, thread).start().waitFor())
                .isZero();
    }

    @Test
    void realTimeLoopDoesNotSpinOnPreemptedCaller() throws Exception {
        assumeTrue(loop.call(() -> RealTimeScheduling.set(true)).join().isEmpty(), "needs real-time scheduling");
        Ticker ticker = loop.call(() -> {
                    pinToOneCpu();
                    Ticker started = new Ticker();
                    loop.deadlines().update(started);
                    return started;
                })
                .join();
        long limit = 100 * MILLI;

        try (ExecutorService caller = Executors.newSingleThreadExecutor()) {
            caller.submit(() -> {
                        pinToOneCpu();
                        while (ticker.ticks.get() < 10_000 && ticker.mostCpuNanos < limit) {
                            loop.call(() -> true).join();
                        }
                        return true;
                    })
                    .get();
        }

        assertThat(ticker.mostCpuNanos).isLessThan(limit);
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
