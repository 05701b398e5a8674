package dev.holdfast.agent.runtime.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests that a failing or blocking task neither stops the scheduler nor delays other tasks. */
class SchedulerTest {
    @Test
    void reportsATaskThatThrowsAndRunsItAgain() {
        AtomicBoolean broken = new AtomicBoolean(true);
        try (Scheduler scheduler = new Scheduler()) {
            scheduler.every("task", () -> Duration.ofMillis(1), () -> {
                if (broken.get()) {
                    throw new StackOverflowError();
                }
            });
            await().until(() -> scheduler.failingTasks().equals(List.of("task")));
            broken.set(false);
            await().until(() -> scheduler.failingTasks().isEmpty());
        }
    }

    @Test
    void waitsForARunningTaskWhenClosed() throws InterruptedException {
        CountDownLatch running = new CountDownLatch(1);
        AtomicBoolean finished = new AtomicBoolean();
        Thread closer = Thread.currentThread();
        try (Scheduler scheduler = new Scheduler()) {
            scheduler.every("writes", () -> Duration.ZERO, () -> {
                running.countDown();
                try {
                    new CountDownLatch(1).await();
                } finally {
                    await().until(() -> closer.getState() == Thread.State.TIMED_WAITING);
                    finished.set(true);
                }
            });
            running.await();
        }
        assertThat(finished).isTrue();
    }

    @Test
    void runsAWokenTaskWhileAnotherBlocks() {
        AtomicBoolean ran = new AtomicBoolean();
        try (Scheduler scheduler = new Scheduler()) {
            scheduler.every("blocks", () -> Duration.ZERO, new CountDownLatch(1)::await);
            scheduler
                    .every("woken", () -> Scheduler.UNTIL_WOKEN, () -> ran.set(true))
                    .wake();
            await().untilTrue(ran);
        }
    }
}
