package dev.holdfast.vrrp.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that the real-time loop does not spin while it waits for a normal thread that it has preempted. The loop runs in
 * a JVM of its own, which lacks the C2 compiler as the agent's does. When C2 replaces a method, HotSpot itself makes
 * the method's callers spin until the compiler's thread has finished.
 */
@Timeout(120)
class PriorityInversionTest {

    @Test
    void realTimeLoopDoesNotSpinOnPreemptedCaller(@TempDir Path directory) throws Exception {
        assumeTrue(isRealTimeAllowed(), "needs real-time scheduling");
        Path output = directory.resolve("output");
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "--enable-native-access=ALL-UNNAMED",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                        BusyLoop.class.getName())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(process.waitFor()).as(Files.readString(output)).isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    private static boolean isRealTimeAllowed() {
        return CompletableFuture.supplyAsync(() -> RealTimeScheduling.set(true).isEmpty(), Thread.ofPlatform()::start)
                .join();
    }

    /** Wakes a loop often while a caller on the same CPU submits tasks, and fails if the loop spins in between. */
    static final class BusyLoop {
        private static final Duration INTERVAL = Duration.ofNanos(100_000);
        private static final Duration MAX_CPU_TIME = Duration.ofMillis(100);
        private static final int WAKE_UPS = 10_000;

        private long deadline;
        private long cpuNanos = cpuNanos();
        private volatile long mostCpuNanos;
        private final AtomicInteger wakeUps = new AtomicInteger();

        static void main() throws Exception {
            EngineLoop loop = new EngineLoop(Thread.ofPlatform().daemon().factory());
            BusyLoop busy = loop.call(() -> {
                        pinToOneCpu();
                        assertThat(RealTimeScheduling.set(true)).isEmpty();
                        BusyLoop started = new BusyLoop();
                        loop.create(() -> started.deadline, started::wakeUp).update();
                        return started;
                    })
                    .join();
            pinToOneCpu();

            while (busy.wakeUps.get() < WAKE_UPS && busy.mostCpuNanos < MAX_CPU_TIME.toNanos()) {
                loop.call(() -> true).join();
            }
            loop.shutdown().join();

            assertThat(Duration.ofNanos(busy.mostCpuNanos)).isLessThan(MAX_CPU_TIME);
        }

        private void wakeUp(long now) {
            long before = cpuNanos;
            cpuNanos = cpuNanos();
            mostCpuNanos = Math.max(mostCpuNanos, cpuNanos - before);
            wakeUps.incrementAndGet();
            deadline = EngineLoop.now() + INTERVAL.toNanos();
        }

        private static long cpuNanos() {
            return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        }

        /** Pins the calling thread to the first CPU that this process may use. */
        private static void pinToOneCpu() throws Exception {
            String cpu = Files.readString(Path.of("/proc/self/status"))
                    .replaceAll("(?s).*Cpus_allowed_list:\\s*(\\d+).*", "$1");
            String thread =
                    Path.of("/proc/thread-self").toRealPath().getFileName().toString();
            assertThat(new ProcessBuilder("taskset", "-pc", cpu, thread).start().waitFor())
                    .isZero();
        }
    }
}
