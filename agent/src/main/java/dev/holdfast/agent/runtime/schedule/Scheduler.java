package dev.holdfast.agent.runtime.schedule;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs periodic tasks. A task that throws is logged, reported by {@link #failingTasks}, and run again. Each task has
 * its own virtual thread, so a task that blocks does not delay the others.
 */
public final class Scheduler implements AutoCloseable {
    /** The pause of a task that needs to run only after {@link Job#wake}. Such a task still runs once a day. */
    public static final Duration UNTIL_WOKEN = Duration.ofDays(1);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);
    private static final Logger LOG = LoggerFactory.getLogger(Scheduler.class);

    private final List<Job> jobs = new CopyOnWriteArrayList<>();

    /** One run of periodic work. */
    @FunctionalInterface
    public interface Task {
        void run() throws InterruptedException;
    }

    /** Schedules a task to run repeatedly. The supplier is asked for the pause before each run, including the first. */
    public Job every(String name, Supplier<Duration> pause, Task task) {
        Job job = new Job(name, pause, task);
        jobs.add(job);
        job.thread.start();
        return job;
    }

    /** Returns the names of the tasks whose last run threw. */
    public List<String> failingTasks() {
        return jobs.stream()
                .filter(job -> job.failing)
                .map(job -> job.thread.getName())
                .toList();
    }

    /** Interrupts the tasks and waits for them, so that none writes after the agent has unlocked its directories. */
    @Override
    public void close() {
        jobs.forEach(Job::cancel);
        long deadline = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
        try {
            for (Job job : jobs) {
                boolean _ = job.thread.join(Duration.ofNanos(deadline - System.nanoTime()));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** A scheduled task. */
    public static final class Job {
        private final Semaphore wakeUps = new Semaphore(0);
        private final Thread thread;
        private volatile boolean failing;
        private volatile boolean canceled;

        private Job(String name, Supplier<Duration> pause, Task task) {
            thread = Thread.ofVirtual().name(name).unstarted(() -> loop(pause, task));
        }

        /** Ends the current or next pause early. Never blocks, so the event loop may call it. */
        public void wake() {
            wakeUps.release();
        }

        private void cancel() {
            canceled = true;
            thread.interrupt();
        }

        private void loop(Supplier<Duration> pause, Task task) {
            try {
                while (!canceled) {
                    // Sleep for the pause or until woken. Several wake-ups cause a single run.
                    boolean _ = wakeUps.tryAcquire(pause.get().toNanos(), TimeUnit.NANOSECONDS);
                    wakeUps.drainPermits();
                    runOnce(task);
                }
            } catch (InterruptedException e) {
                // The scheduler was closed.
            }
        }

        private void runOnce(Task task) throws InterruptedException {
            try {
                task.run();
                failing = false;
            } catch (RuntimeException | Error e) {
                // Log only the first failure of a series, and none that the interrupt from cancel() may have caused.
                if (!failing && !canceled) {
                    LOG.error("Task {} failed and will be retried", thread.getName(), e);
                }
                failing = true;
            }
        }
    }
}
