package dev.holdfast.lab;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.awaitility.pollinterval.PollInterval;

/**
 * Configures Awaitility for the lab. A timeout names what was awaited, and with {@code until(supplier, matcher)} or
 * {@code untilAsserted}, also what was last seen.
 */
public final class Polling {
    /**
     * The timeout for an outcome whose duration is not under test. It only serves to end a failed run, so it is
     * generous enough for a busy machine. It is shorter than the defaults of the {@code boot-grace} and
     * {@code patience} settings, so a test fails if the agent unexpectedly waits for one of them.
     */
    public static final Duration LIMIT = Duration.ofMinutes(3);

    private Polling() {}

    /** Waits for up to {@link #LIMIT}. */
    public static ConditionFactory waitFor(String what) {
        return waitFor(what, LIMIT);
    }

    /**
     * Polls in the calling thread, because that thread may have entered a host's network namespace. Uncaught exceptions
     * are left alone, because they may belong to another lab in this JVM.
     */
    public static ConditionFactory waitFor(String what, Duration limit) {
        return Awaitility.await(what)
                .atMost(limit)
                .pollInSameThread()
                .dontCatchUncaughtExceptions()
                .pollDelay(Duration.ZERO)
                .pollInterval(new ProportionalInterval(what, Duration.ofMillis(750)));
    }

    /**
     * Checks that the condition stays true for the given time. Awaitility's {@code during} alone would start over after
     * a violation.
     *
     * @throws LabException as soon as the condition is false
     */
    public static void holdsFor(String what, Duration time, BooleanSupplier condition) {
        waitFor(what, time.plus(LIMIT))
                // A brief violation between two polls would be missed, so poll more often.
                .pollInterval(new ProportionalInterval(what, Duration.ofMillis(250)))
                .during(time)
                .until(() -> {
                    if (!condition.getAsBoolean()) {
                        throw new LabException("the condition stopped holding: " + what);
                    }
                    return true;
                });
    }

    /** Pauses in proportion to the cost of the last poll, because the hosts under test share this machine's CPUs. */
    private static final class ProportionalInterval implements PollInterval {
        private final String what;
        private final Duration longest;
        private long pollStart = System.nanoTime();

        ProportionalInterval(String what, Duration longest) {
            this.what = what;
            this.longest = longest;
        }

        @Override
        public Duration next(int pollCount, Duration previous) {
            // Awaitility sleeps through interrupts, which would keep a canceled thread polling until its timeout.
            if (Thread.currentThread().isInterrupted()) {
                throw new LabException("interrupted while waiting for " + what);
            }
            long now = System.nanoTime();
            long shortest = Duration.ofMillis(pollCount < 100 ? 10 : 50).toNanos();
            long pause = Math.clamp(5 * (now - pollStart), shortest, longest.toNanos());
            pollStart = now + pause;
            return Duration.ofNanos(pause);
        }
    }
}
