package dev.holdfast.vrrp.engine.loop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RealTimeSchedulingTest {
    private static final Path SELF = Path.of("/proc/thread-self/sched");

    private static Path machine() {
        return Path.of("/proc/self/task")
                .resolve(
                        Integer.toString(RealTimeScheduling.collectorThreadIds().getFirst()))
                .resolve("sched");
    }

    /** Returns a thread's scheduling policy according to the kernel: 0 is SCHED_OTHER, and 2 is SCHED_RR. */
    private static String policy(Path thread) throws IOException {
        return Files.readString(thread)
                .lines()
                .filter(line -> line.startsWith("policy"))
                .findFirst()
                .orElseThrow()
                .replaceAll("\\D", "");
    }

    private static final class OnThread extends Thread {
        private Throwable failure = new AssertionError("the thread never ran");

        @Override
        public void run() {
            try {
                assertThat(RealTimeScheduling.set(true)).isEmpty();
                assertThat(RealTimeScheduling.setCollector(true)).isEmpty();
                assertThat(policy(SELF)).isEqualTo("2");
                assertThat(policy(machine())).isEqualTo("2");
                assertThat(RealTimeScheduling.set(false)).isEmpty();
                assertThat(RealTimeScheduling.setCollector(false)).isEmpty();
                assertThat(policy(SELF)).isEqualTo("0");
                assertThat(policy(machine())).isEqualTo("0");
                failure = null;
            } catch (Throwable t) {
                failure = t;
            }
        }
    }

    @Test
    void switchesLoopAndVmThreadToRealTimeAndBack() throws InterruptedException {
        assumeTrue("root".equals(System.getProperty("user.name")) && Files.isReadable(SELF), "needs root and /proc");
        OnThread thread = new OnThread();
        thread.start();
        thread.join(Duration.ofMinutes(1));
        assertThat(thread.failure).isNull();
    }
}
