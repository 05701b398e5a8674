package dev.holdfast.swarm.host;

import dev.holdfast.swarm.core.time.Moment;
import java.time.Duration;
import java.time.Instant;
import java.util.function.BooleanSupplier;

/** Time for the healer: monotonic for every decision, the wall clock only for what people read and what outlives the process. */
public interface HealClock {

    /** {@return nanoseconds on a monotonic clock with an arbitrary origin; {@link System#nanoTime()} in production} */
    default long nanos() {
        return System.nanoTime();
    }

    /** {@return the wall clock} */
    default Instant now() {
        return Instant.now();
    }

    /** {@return the time on both clocks} */
    default Moment moment() {
        return new Moment(nanos(), now());
    }

    default void sleep(long nanos) throws InterruptedException {
        Thread.sleep(Duration.ofNanos(nanos));
    }

    /** Waits a second; {@return false if the thread was interrupted} */
    default boolean pause() {
        try {
            sleep(Duration.ofSeconds(1).toNanos());
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** {@return whether the condition becomes true in time} Checks at once, then every second. */
    default boolean await(BooleanSupplier condition, Duration within) {
        long deadline = nanos() + within.toNanos();
        while (!condition.getAsBoolean()) {
            if (deadline - nanos() <= 0 || !pause()) {
                return false;
            }
        }
        return true;
    }

    /** {@return the real clock} */
    static HealClock system() {
        return new HealClock() {};
    }
}
