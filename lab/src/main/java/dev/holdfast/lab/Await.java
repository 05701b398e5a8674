package dev.holdfast.lab;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Polls for conditions with a timeout, so that tests wait for an outcome instead of sleeping for a fixed time. */
public final class Await {
    /**
     * The timeout for an outcome whose duration is not under test. It only serves to end a failed run, so it is
     * generous enough for a busy machine. It is shorter than the defaults of the {@code boot-grace} and
     * {@code patience} settings, so a test fails if the agent unexpectedly waits for one of them.
     */
    public static final Duration LIMIT = Duration.ofMinutes(3);

    /** For this long, {@link #until} uses the quick poll interval. After that, it uses the slow one. */
    private static final long FIRST_SECOND_NANOS = Duration.ofSeconds(1).toNanos();

    private static final long QUICK_POLL_NANOS = Duration.ofMillis(10).toNanos();
    /** The longest pause between two polls of {@link #until}, however long the condition takes to evaluate. */
    private static final long LONGEST_POLL_NANOS = Duration.ofMillis(750).toNanos();
    /** The longest pause between two polls of {@link #holdsFor}. */
    private static final long LONGEST_HOLDS_FOR_POLL_NANOS =
            Duration.ofMillis(250).toNanos();

    private static final long SLOW_POLL_NANOS = Duration.ofMillis(50).toNanos();

    private Await() {}

    /**
     * Polls until the condition holds, every 10 ms for the first second and every 50 ms after that. Slow conditions are
     * polled less often, because the hosts under test share this machine's CPUs.
     *
     * @param what completes the sentence "timed out waiting for ..."
     * @throws LabException if the condition does not hold within {@code limit}
     */
    public static void until(String what, Duration limit, BooleanSupplier condition) {
        value(what, limit, () -> condition.getAsBoolean() ? Boolean.TRUE : null);
    }

    /**
     * Polls like {@link #until} until the supplier returns a non-null value, and returns that value.
     *
     * @throws LabException if there is no value within {@code limit}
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
                throw new LabException("timed out after " + limit.toMillis() + " ms waiting for " + what);
            }
            if (Thread.currentThread().isInterrupted()) {
                throw new LabException("interrupted while waiting for " + what);
            }
            pause(waited < FIRST_SECOND_NANOS ? QUICK_POLL_NANOS : SLOW_POLL_NANOS, pollStart);
        }
    }

    /**
     * Polls until the supplier returns the expected value. Use this instead of an assertion if the source may be
     * briefly wrong or unavailable, as Docker is during a leader election.
     *
     * @param what completes the sentence "timed out waiting for ... to be ..."
     * @throws LabException if the value is not reached within {@code limit}; the message includes the last value
     */
    public static <T> void untilEqual(String what, Duration limit, Supplier<T> supplier, T expected) {
        AtomicReference<T> last = new AtomicReference<>();
        try {
            until(what + " to be " + expected, limit, () -> {
                last.set(supplier.get());
                return expected.equals(last.get());
            });
        } catch (LabException e) {
            throw new LabException(e.getMessage() + "; the last value was " + last.get(), e);
        }
    }

    /**
     * Checks that the condition stays true for the given time.
     *
     * @throws LabException as soon as the condition is false
     */
    public static void holdsFor(String what, Duration time, BooleanSupplier condition) {
        long deadline = System.nanoTime() + time.toNanos();
        while (System.nanoTime() - deadline < 0) {
            long pollStart = System.nanoTime();
            if (!condition.getAsBoolean()) {
                throw new LabException("the condition stopped holding: " + what);
            }
            // Poll more often than until() does, because a brief violation between two polls would be missed.
            LockSupport.parkNanos(
                    Math.clamp(3 * (System.nanoTime() - pollStart), SLOW_POLL_NANOS, LONGEST_HOLDS_FOR_POLL_NANOS));
        }
    }

    /** Sleeps in proportion to the cost of the last poll, so that polling does not starve the hosts of CPU time. */
    private static void pause(long minNanos, long pollStartNanos) {
        LockSupport.parkNanos(Math.clamp(5 * (System.nanoTime() - pollStartNanos), minNanos, LONGEST_POLL_NANOS));
    }
}
