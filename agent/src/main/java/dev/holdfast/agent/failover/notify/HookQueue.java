package dev.holdfast.agent.failover.notify;

import dev.holdfast.agent.runtime.script.ScriptResult;
import dev.holdfast.agent.runtime.script.ScriptRunner;
import dev.holdfast.config.NotifyConfig.Hook;
import dev.holdfast.config.script.Command;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the hooks of one instance or sync group, each on its own virtual thread, in the order of the transitions. Each
 * hook waits a limited time for the previous one. So short hooks never overlap, and a slow hook does not block later
 * ones. If more than {@code capacity} hooks are waiting or running, the queue stops the oldest and counts it.
 *
 * <p>The hooks form a chain: each thread holds the {@link Progress} of the hook before it. It waits until that hook
 * has begun, which keeps the order, and then until it has ended or the time limit has passed. Interrupting a thread
 * kills or skips its hook. This object's lock guards {@code threads}, {@code last} and {@code closed}.
 */
final class HookQueue {
    private static final Logger LOG = LoggerFactory.getLogger(HookQueue.class);

    /** A hundred years, used for hooks without a timeout. */
    private static final Duration NO_TIMEOUT = Duration.ofDays(36_500);

    /** Signals to the next hook when this hook has started and when it has ended. */
    private record Progress(CountDownLatch begun, CountDownLatch ended) {
        Progress() {
            this(new CountDownLatch(1), new CountDownLatch(1));
        }
    }

    private final String subject;
    private final int capacity;
    private final HookCounters counters;
    private final BooleanSupplier mayForce;
    /** The threads of waiting and running hooks, oldest first. */
    private final Set<Thread> threads = new LinkedHashSet<>();

    /** The progress of the most recently queued hook. */
    private Progress last = new Progress();

    private boolean closed;

    /**
     * Creates an empty queue.
     *
     * @param subject the name of the instance or sync group
     * @param mayForce supplies whether hooks that run {@code docker swarm init --force-new-cluster} are allowed
     */
    HookQueue(String subject, int capacity, HookCounters counters, BooleanSupplier mayForce) {
        this.mayForce = mayForce;
        this.subject = subject;
        this.capacity = capacity;
        this.counters = counters;
        // The first hook has no predecessor to wait for.
        last.begun().countDown();
        last.ended().countDown();
    }

    /**
     * Queues the hooks and returns at once.
     *
     * @param eventArguments appended to each hook's own arguments
     * @param maxWait the longest time, counted from now, that a hook waits for the previous one
     */
    synchronized void add(NotifyEvent event, List<Hook> hooks, List<String> eventArguments, Duration maxWait) {
        if (closed) {
            return;
        }
        long startDeadline = System.nanoTime() + maxWait.toNanos();
        for (Hook hook : hooks) {
            if (threads.size() >= capacity) {
                Thread oldest = threads.iterator().next();
                threads.remove(oldest);
                oldest.interrupt();
                counters.recordDrop(subject);
                LOG.warn("({}) more than {} hooks are waiting or running; stopping the oldest", subject, capacity);
            }
            Progress previous = last;
            Progress progress = new Progress();
            last = progress;
            Thread thread = Thread.ofVirtual()
                    .name("notify-" + subject)
                    .unstarted(
                            () -> awaitPreviousAndRun(progress, previous, startDeadline, event, hook, eventArguments));
            threads.add(thread);
            thread.start();
        }
    }

    private void awaitPreviousAndRun(
            Progress progress,
            Progress previous,
            long startDeadline,
            NotifyEvent event,
            Hook hook,
            List<String> eventArguments) {
        try {
            previous.begun().await();
            boolean previousEnded = previous.ended().await(startDeadline - System.nanoTime(), TimeUnit.NANOSECONDS);
            if (!previousEnded) {
                LOG.info(
                        "({}) starting hook {} for {} although the previous hook is still running",
                        subject,
                        hook.command().program(),
                        event.state());
            }
            progress.begun().countDown();
            run(event, hook, eventArguments);
        } catch (InterruptedException e) {
            // The agent is stopping, or the queue is full and this hook is the oldest.
        } catch (RuntimeException | Error e) {
            counters.recordFailure(subject, hook.command(), event.state() + " failed: " + e);
            LOG.error("({}) hook {} for {} failed", subject, hook.command().program(), event.state(), e);
        } finally {
            progress.begun().countDown();
            progress.ended().countDown();
            synchronized (this) {
                threads.remove(Thread.currentThread());
            }
        }
    }

    /** Stops accepting transitions. Queued hooks still run. */
    synchronized void close() {
        closed = true;
    }

    /**
     * Waits for all hooks. After the time limit, kills running hooks and drops waiting ones.
     *
     * @param nanos how long to wait, or 0 or less for no wait
     */
    void awaitTermination(long nanos) throws InterruptedException {
        List<Thread> unfinished;
        synchronized (this) {
            unfinished = List.copyOf(threads);
        }
        unfinished = awaitAll(unfinished, nanos);
        if (!unfinished.isEmpty()) {
            LOG.warn("({}) hooks still running at shutdown: {}; killing them", subject, unfinished.size());
            unfinished.forEach(Thread::interrupt);
            awaitAll(unfinished, TimeUnit.SECONDS.toNanos(1));
        }
    }

    /** Waits for all threads with one deadline, and returns those that are still running. */
    private static List<Thread> awaitAll(List<Thread> threads, long nanos) throws InterruptedException {
        long deadline = System.nanoTime() + nanos;
        for (Thread thread : threads) {
            thread.join(Duration.ofNanos(Math.max(0, deadline - System.nanoTime())));
        }
        return threads.stream().filter(Thread::isAlive).toList();
    }

    /** Runs a hook. If the hook is a directory, runs each program in it. */
    private void run(NotifyEvent event, Hook hook, List<String> eventArguments) throws InterruptedException {
        Command command = hook.command();
        if (!Files.isDirectory(command.program())) {
            runProgram(event, hook, command, eventArguments);
            return;
        }
        List<String> configuredArguments =
                command.argv().subList(1, command.argv().size());
        for (Path program : listPrograms(command)) {
            List<String> argv = Stream.concat(Stream.of(program.toString()), configuredArguments.stream())
                    .toList();
            runProgram(event, hook, new Command(argv), eventArguments);
        }
    }

    private List<Path> listPrograms(Command command) {
        Path directory = command.program();
        try {
            List<Path> programs = Hook.programsIn(directory);
            counters.forgetRemovedPrograms(subject, directory, programs);
            return programs;
        } catch (IOException | UncheckedIOException e) {
            counters.recordFailure(subject, command, "all states failed: cannot list the directory: " + e);
            LOG.warn("({}) cannot list the hooks in {}: {}", subject, directory, e.toString());
            return List.of();
        }
    }

    private void runProgram(NotifyEvent event, Hook hook, Command command, List<String> eventArguments)
            throws InterruptedException {
        List<String> argv =
                Stream.concat(command.argv().stream(), eventArguments.stream()).toList();
        ScriptRunner.run(
                new Command(argv),
                hook.user(),
                hook.writers(),
                mayForce.getAsBoolean(),
                hook.timeout().orElse(NO_TIMEOUT),
                result -> recordResult(event, command, result));
    }

    private void recordResult(NotifyEvent event, Command command, ScriptResult result) {
        // Log stderr even after a success, because a shell script continues when one of its steps fails.
        // After a failure, the message below already quotes the last line.
        int linesLoggedBelow = result.isSuccess() ? 0 : 1;
        if (result.stderrLines().size() > linesLoggedBelow) {
            LOG.warn(
                    "({}) hook {} for {} wrote to stderr: {}",
                    subject,
                    command.program(),
                    event.state(),
                    String.join(" | ", result.stderrLines()));
        }
        if (!result.isSuccess()) {
            counters.recordFailure(subject, command, event.state() + " failed: " + result.describe());
            LOG.warn(
                    "({}) hook {} for {} failed: {}",
                    subject,
                    command.program(),
                    event.state(),
                    result.describeWithStderr());
        } else {
            counters.recordSuccess(subject, command);
            LOG.debug("({}) hook {} for {} ran", subject, command.program(), event.state());
        }
    }
}
