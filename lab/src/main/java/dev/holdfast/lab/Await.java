package dev.holdfast.lab;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Waiting for a condition with a deadline: nothing in the lab waits for a fixed time and hopes. */
public final class Await {
    /**
     * The limit for an outcome whose time is not under test. It only ends a run that has failed, so it is ample for a
     * busy machine. It is shorter than the default boot-grace and patience, which therefore can't pass unnoticed.
     */
    public static final Duration LIMIT = Duration.ofMinutes(3);

    private static final long FIRST_SECOND_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long QUICK_POLL_NANOS = Duration.ofMillis(10).toNanos();
    private static final long LONGEST_POLL_NANOS = Duration.ofMillis(750).toNanos();
    private static final long LONGEST_WATCH_NANOS = Duration.ofMillis(250).toNanos();
    private static final long SLOW_POLL_NANOS = Duration.ofMillis(50).toNanos();

    private Await() {}

    /**
     * Polls until the condition holds: each 10 ms for a second, then each 50 ms, since a look often costs a process or a
     * call, and the hosts under test share this machine's processors.
     *
     * @param what completes the sentence "waited in vain for ..."
     * @throws LabException if it does not hold within {@code limit}
     */
    public static void until(String what, Duration limit, BooleanSupplier condition) {
        value(what, limit, () -> condition.getAsBoolean() ? Boolean.TRUE : null);
    }

    /**
     * Polls in the same way until the supplier gives something.
     *
     * @throws LabException if it gives nothing within {@code limit}
     */
    public static <T> T value(String what, Duration limit, Supplier<@Nullable T> supplier) {
        long start = System.nanoTime();
        while (true) {
            long pollStart = System.nanoTime();
            T value = supplier.get();
            if (value != null) {
                return value;
            }
            long waited = System.nanoTime() - start;
            if (waited > limit.toNanos()) {
                throw new LabException("waited " + limit.toMillis() + " ms in vain for " + what);
            }
            if (Thread.currentThread().isInterrupted()) {
                throw new LabException("interrupted while waiting for " + what);
            }
            pause(waited < FIRST_SECOND_NANOS ? QUICK_POLL_NANOS : SLOW_POLL_NANOS, pollStart);
        }
    }

    /**
     * Polls until the supplier gives what is expected: for who can't always tell, such as an engine that is electing.
     *
     * @param what completes the sentence "waited in vain for ... to be ..."
     * @throws LabException saying what it gave at last, if it does not within {@code limit}
     */
    public static <T> void untilEqual(String what, Duration limit, Supplier<T> supplier, T expected) {
        AtomicReference<T> last = new AtomicReference<>();
        try {
            until(what + " to be " + expected, limit, () -> {
                last.set(supplier.get());
                return expected.equals(last.get());
            });
        } catch (LabException e) {
            throw new LabException(e.getMessage() + "; at last it was " + last.get(), e);
        }
    }

    /**
     * Watches for a while that the condition keeps holding.
     *
     * @throws LabException as soon as it does not
     */
    public static void holdsFor(String what, Duration time, BooleanSupplier condition) {
        long deadline = System.nanoTime() + time.toNanos();
        while (System.nanoTime() - deadline < 0) {
            long pollStart = System.nanoTime();
            if (!condition.getAsBoolean()) {
                throw new LabException("no longer true: " + what);
            }
            // More often than a wait: what is not seen here is missed.
            LockSupport.parkNanos(Math.clamp(3 * (System.nanoTime() - pollStart), SLOW_POLL_NANOS, LONGEST_WATCH_NANOS));
        }
    }

    /** A look that starts processes gets a longer pause, so that polling does not take the processors from the hosts. */
    private static void pause(long minNanos, long pollStartNanos) {
        LockSupport.parkNanos(Math.clamp(5 * (System.nanoTime() - pollStartNanos), minNanos, LONGEST_POLL_NANOS));
    }
}
