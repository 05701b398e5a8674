package dev.holdfast.agent.jvm;

import dev.holdfast.agent.schedule.Scheduler;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Collects old garbage now and then. By itself, the serial collector first lets the heap grow to its maximum. */
public final class HeapTrimmer {
    private static final Duration INTERVAL = Duration.ofSeconds(20);
    private static final long MAX_GROWTH_BYTES = 2 << 20;

    private long trimmedBytes;

    private HeapTrimmer() {}

    /** {@code mayPause} tells whether VRRP can bear a full collection, which takes up to a tenth of a second. */
    public static void start(Scheduler scheduler, BooleanSupplier mayPause) {
        HeapTrimmer trimmer = new HeapTrimmer();
        scheduler.every("heap", () -> INTERVAL, () -> trimmer.trim(mayPause));
    }

    private void trim(BooleanSupplier mayPause) {
        Runtime java = Runtime.getRuntime();
        if (java.totalMemory() > trimmedBytes + MAX_GROWTH_BYTES && mayPause.getAsBoolean()) {
            System.gc();
            trimmedBytes = java.totalMemory();
        }
    }
}
