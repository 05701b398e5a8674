package dev.holdfast.swarm.host;

import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The source of time for self-healing, which tests and the simulation replace. Decisions use the monotonic clock. The
 * wall clock is only for display and for timestamps that must survive a reboot.
 */
public interface HealClock {

    /** Returns the monotonic time in nanoseconds, with an arbitrary origin. */
    long nanos();

    /** Identifies the origin of {@link #nanos}, if known. On Linux, all processes share the origin until a reboot. */
    Optional<String> bootId();

    /** Returns the wall-clock time. */
    Instant now();

    /** Returns the current time on both clocks. */
    default Timestamp timestamp() {
        return new Timestamp(nanos(), now());
    }

    void sleep(long nanos) throws InterruptedException;

    /** Sleeps for one second. Returns false if the thread was interrupted. */
    default boolean sleepOneSecond() {
        try {
            sleep(Duration.ofSeconds(1).toNanos());
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Polls the condition at once and then every second, and returns whether it became true before the timeout. */
    default boolean await(BooleanSupplier condition, Duration timeout) {
        long deadline = nanos() + timeout.toNanos();
        while (!condition.getAsBoolean()) {
            if (deadline - nanos() <= 0 || !sleepOneSecond()) {
                return false;
            }
        }
        return true;
    }

    /** Returns the system's clock. */
    static HealClock system() {
        return new SystemClock();
    }
}
