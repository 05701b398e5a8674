package dev.holdfast.vrrp.engine.loop;

import dev.holdfast.vrrp.engine.ffi.BootClock;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.status.EngineException;
import io.netty.channel.IoEvent;
import io.netty.channel.IoEventLoop;
import io.netty.channel.IoRegistration;
import io.netty.channel.SingleThreadIoEventLoop;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandle;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.unix.FileDescriptor;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The engine's event loop: a single Netty thread that runs tasks, timers and the handlers of file descriptors. Netty
 * has no channel types for raw IP, packet or netlink sockets, so their descriptors are registered with epoll directly.
 */
public final class EngineLoop implements DescriptorWatcher, Timers {
    private static final Logger LOG = LoggerFactory.getLogger(EngineLoop.class);
    private static final long SHUTDOWN_TIMEOUT_SECONDS = 5;

    /**
     * The pause before a timer fires again if its action has left the deadline in the past. Without it, such a timer
     * would occupy a CPU at real-time priority.
     */
    private static final long OVERDUE_RETRY_NANOS = 1_000_000;

    private final IoEventLoop loop;
    private boolean timersStopped;
    private volatile boolean stopped;

    /**
     * @param threads creates the loop's thread
     * @throws EngineException if epoll is not available on this platform
     */
    public EngineLoop(ThreadFactory threads) {
        // Netty also uses the JDK's linker, whose classes two threads should not initialize at once.
        Libc.load();
        if (!Epoll.isAvailable()) {
            throw new EngineException(
                    "epoll is not available; Holdfast requires Linux on x86-64 or aarch64",
                    Epoll.unavailabilityCause());
        }
        this.loop = new SingleThreadIoEventLoop(/* parent= */ null, threads, EpollIoHandler.newFactory()) {
            // Netty's default queue spins until a producer has finished its offer. If the real-time loop has preempted
            // that producer, it spins for up to a second (priority inversion).
            @Override
            protected Queue<Runnable> newTaskQueue(int maxPendingTasks) {
                return new ConcurrentLinkedQueue<>();
            }
        };
    }

    /** Returns the engine's clock, in nanoseconds. It keeps running while the host is suspended. */
    public static long now() {
        return BootClock.nanos();
    }

    /** Runs a task on the loop, and completes the future there. The future fails after {@link #shutdown}. */
    public <T extends @Nullable Object> CompletableFuture<T> call(Callable<T> task) {
        CompletableFuture<T> future = new CompletableFuture<>();
        Runnable work = () -> {
            try {
                future.complete(task.call());
            } catch (Throwable t) {
                future.completeExceptionally(t);
            }
        };
        try {
            if (stopped) {
                throw new RejectedExecutionException("stopped");
            }
            loop.execute(work);
        } catch (RejectedExecutionException e) {
            future.completeExceptionally(new EngineException("the engine is stopped", e));
        }
        return future;
    }

    @Override
    public Watch watch(int fd, Runnable onReadable) {
        Watched watch = new Watched(fd, onReadable);
        loop.register(watch).addListener(registered -> {
            if (registered.isSuccess()) {
                watch.start((IoRegistration) registered.getNow());
            } else {
                LOG.error("Cannot watch file descriptor {}", fd, registered.cause());
            }
        });
        return watch;
    }

    @Override
    public Timer create(LongSupplier deadline, LongConsumer action) {
        return new ScheduledTimer(deadline, action);
    }

    /** Stops all timers permanently. Call this on the loop before you free memory that their actions use. */
    public void stopTimers() {
        timersStopped = true;
    }

    /** Runs an event handler. Even an Error must not end the loop, or keep a timer from being scheduled again. */
    private static void runHandler(Runnable handler) {
        try {
            handler.run();
        } catch (Throwable e) {
            LOG.error("An event loop task failed", e);
        }
    }

    /** Ends the thread without waiting for it. Close all resources in an earlier task. */
    public CompletableFuture<Void> shutdown() {
        stopped = true;
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.shutdownGracefully(/* quietPeriod= */ 0, SHUTDOWN_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .addListener(f -> done.complete(null));
        return done;
    }

    /** A descriptor's registration with Netty, which completes asynchronously. */
    private static final class Watched implements EpollIoHandle, Watch {
        private final FileDescriptor fd;
        private final Runnable onReadable;
        private @Nullable IoRegistration registration;
        private boolean ended;

        private Watched(int fd, Runnable onReadable) {
            this.fd = new FileDescriptor(fd);
            this.onReadable = onReadable;
        }

        private void start(IoRegistration active) {
            registration = active;
            if (ended) {
                active.cancel();
            } else {
                active.submit(EpollIoOps.EPOLLIN);
            }
        }

        @Override
        public FileDescriptor fd() {
            return fd;
        }

        @Override
        public void handle(IoRegistration source, IoEvent event) {
            if (!ended) {
                runHandler(onReadable);
            }
        }

        @Override
        public void end() {
            ended = true;
            IoRegistration active = registration;
            if (active != null && active.isValid()) {
                active.cancel();
            }
        }

        /** Called when Netty shuts down. The descriptor stays open, because its owner closes it. */
        @Override
        public void close() {
            end();
        }
    }

    /**
     * A timer on Netty's scheduler. Netty's clock stops while the host is suspended, so a timer can fire late after a
     * resume. Its action then sees the full delay, because it receives the time of {@link #now}.
     */
    private final class ScheduledTimer implements Timer {
        private final LongSupplier deadline;
        private final LongConsumer action;
        /** The Netty task that calls {@link #fire}. It stays set while it runs, unless the timer is canceled. */
        private @Nullable Future<?> scheduled;

        private long scheduledAtNanos = Long.MAX_VALUE;
        private long notBeforeNanos = Long.MIN_VALUE;

        ScheduledTimer(LongSupplier deadline, LongConsumer action) {
            this.deadline = deadline;
            this.action = action;
        }

        @Override
        public void update() {
            long dueAtNanos = Math.max(deadline.getAsLong(), notBeforeNanos);
            // A postponed deadline needs no new task, because fire() checks the deadline again.
            if (dueAtNanos < scheduledAtNanos && !timersStopped) {
                cancel();
                long now = now();
                scheduled = loop.schedule(this::fire, Math.max(dueAtNanos, now) - now, TimeUnit.NANOSECONDS);
                scheduledAtNanos = dueAtNanos;
            }
        }

        @Override
        public void cancel() {
            if (scheduled != null) {
                scheduled.cancel(/* mayInterruptIfRunning= */ false);
                scheduled = null;
            }
            scheduledAtNanos = Long.MAX_VALUE;
        }

        private void fire() {
            long now = now();
            if (deadline.getAsLong() <= now && !timersStopped) {
                runHandler(() -> action.accept(now));
                boolean stillOverdue = deadline.getAsLong() <= now;
                notBeforeNanos = stillOverdue ? now + OVERDUE_RETRY_NANOS : Long.MIN_VALUE;
            }
            // Unless the action has canceled this timer, schedule its next deadline.
            if (scheduled != null) {
                cancel();
                update();
            }
        }
    }
}
