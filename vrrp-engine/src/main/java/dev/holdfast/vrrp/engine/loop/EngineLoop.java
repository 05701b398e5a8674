package dev.holdfast.vrrp.engine.loop;

import dev.holdfast.vrrp.engine.ffi.BootClock;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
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
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One thread that waits for descriptors and for deadlines. Netty's epoll loop watches descriptors of ours directly, without
 * a channel around them, so nothing is allocated between the kernel and {@link Watched}. All deadlines share one timerfd:
 * exact to the timer hardware, and it wakes the loop like any other descriptor.
 */
public final class EngineLoop implements DescriptorWatcher {
    private static final Logger LOG = LoggerFactory.getLogger(EngineLoop.class);
    private static final long STOP_LIMIT_SECONDS = 5;

    /**
     * The loop wakes up this long before a precise deadline, and then spins on the clock. Otherwise every failover would be late: by 50 to 150 us
     * for the interrupt, the scheduler and epoll_wait. Spinning is rare, because each advertisement moves a BACKUP's deadline. It comes this close only
     * before a failover.
     */
    private static final long LEAD_NANOS = 1_000_000;

    private final IoEventLoop loop;
    private final DeadlineQueue deadlines = new DeadlineQueue(LEAD_NANOS, EngineLoop::now);
    private Runnable atEndOfTurn = () -> {};
    private @Nullable Timer timer;
    private volatile boolean stopped;

    /**
     * @param threads makes the loop's one thread
     * @throws EngineException if epoll can't be used here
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

    /** The engine's clock, in nanoseconds. It keeps running while the host is suspended. */
    public static long now() {
        return BootClock.nanos();
    }

    /** The deadline queue; use it only on the loop. */
    public DeadlineQueue deadlines() {
        return deadlines;
    }

    /** Sets the action that ends every turn (one task, descriptor event or timer event); call it on the loop. */
    public void atEndOfTurn(Runnable work) {
        atEndOfTurn = work;
    }

    /** Starts the timer; call it once, on the loop. */
    public void openTimer(Libc libc, Arena arena) {
        timer = new Timer(libc, arena);
        timer.watch = watch(timer.fd, timer::fired);
    }

    /** Runs a task on the loop; the future completes there. After {@link #shutdown} it fails. */
    public <T extends @Nullable Object> CompletableFuture<T> call(Callable<T> task) {
        CompletableFuture<T> future = new CompletableFuture<>();
        Runnable turn = () -> {
            try {
                T result = task.call();
                endTurn();
                future.complete(result);
            } catch (Throwable t) {
                endTurn();
                future.completeExceptionally(t);
            }
        };
        try {
            if (stopped) {
                throw new RejectedExecutionException("stopped");
            }
            loop.execute(turn);
        } catch (RejectedExecutionException e) {
            future.completeExceptionally(new EngineException("the engine is stopped", e));
        }
        return future;
    }

    /** Call it only on the loop. */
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

    /** Runs the end-of-turn action and sets the timer to the earliest deadline. */
    private void endTurn() {
        atEndOfTurn.run();
        Timer running = timer;
        if (running != null) {
            running.arm(deadlines.earliest());
        }
    }

    /** Ends the thread without waiting. Close all resources in an earlier task. */
    public CompletableFuture<Void> shutdown() {
        stopped = true;
        CompletableFuture<Void> done = new CompletableFuture<>();
        loop.shutdownGracefully(0, STOP_LIMIT_SECONDS, TimeUnit.SECONDS).addListener(f -> done.complete(null));
        return done;
    }

    /** A watched descriptor. */
    final class Watched implements EpollIoHandle, Watch {
        private final FileDescriptor fd;
        private final Runnable onReadable;
        private @Nullable IoRegistration registration;
        private boolean ended;

        private Watched(int fd, Runnable onReadable) {
            this.fd = new FileDescriptor(fd);
            this.onReadable = onReadable;
        }

        private void start(IoRegistration made) {
            registration = made;
            if (ended) {
                made.cancel();
            } else {
                made.submit(EpollIoOps.EPOLLIN);
            }
        }

        @Override
        public FileDescriptor fd() {
            return fd;
        }

        @Override
        public void handle(IoRegistration source, IoEvent event) {
            if (ended) {
                return;
            }
            try {
                onReadable.run();
            } catch (RuntimeException e) {
                // A failed turn must not end the loop. The details were reported where it failed.
                LOG.error("An event loop task failed", e);
            }
            endTurn();
        }

        @Override
        public void end() {
            ended = true;
            IoRegistration made = registration;
            if (made != null && made.isValid()) {
                made.cancel();
            }
        }

        /** Netty is closing down: the descriptor's owner closes it. */
        @Override
        public void close() {
            end();
        }
    }

    /** The timerfd that carries the earliest deadline. */
    private final class Timer {
        private final Libc libc;
        private final int fd;
        private final MemorySegment setting;
        private @Nullable Watch watch;
        private long armedNanos = Long.MAX_VALUE;
        private boolean fired;

        Timer(Libc libc, Arena arena) {
            this.libc = libc;
            this.setting = arena.allocate(Layouts.ITIMERSPEC);
            this.fd = SystemCallException.check(
                    "cannot create a timer", libc.timerfdCreate(BootClock.ID, Linux.TFD_NONBLOCK | Linux.TFD_CLOEXEC));
        }

        void fired() {
            fired = true;
            long preciseDeadline = deadlines.nextPreciseDeadline(now());
            long now = now();
            while (now < preciseDeadline) {
                Thread.onSpinWait();
                now = now();
            }
            deadlines.expireDue(now);
        }

        /**
         * A deadline that moved to a later time leaves the timer as it is: one early wake-up costs less than a system call
         * for each advertisement. Setting a timer that has fired also clears its readiness, so it is never read.
         */
        void arm(long deadline) {
            if (!fired && deadline >= armedNanos) {
                return;
            }
            armedNanos = deadline;
            fired = false;
            Layouts.setItimerspec(setting, deadline == Long.MAX_VALUE ? 0 : Math.max(1, deadline));
            Libc.timerfdSettime(fd, Linux.TFD_TIMER_ABSTIME, setting);
        }

        void close() {
            if (watch != null) {
                watch.end();
            }
            libc.close(fd);
        }
    }

    /** Ends the timer; on the loop, before {@link #shutdown}. */
    public void closeTimer() {
        if (timer != null) {
            timer.close();
            timer = null;
        }
    }
}
