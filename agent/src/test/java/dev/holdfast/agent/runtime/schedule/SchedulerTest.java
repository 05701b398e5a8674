package dev.holdfast.agent.runtime.schedule;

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
