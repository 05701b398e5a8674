package dev.holdfast.agent.runtime.jvm;

import dev.holdfast.agent.runtime.schedule.Scheduler;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/**
 * Keeps the agent's memory footprint small by running a full garbage collection whenever the heap has grown.
 * Left alone, the serial collector would first let the heap grow to its maximum.
 */
public final class HeapTrimmer {
    private static final Duration INTERVAL = Duration.ofSeconds(20);
    private static final long MAX_GROWTH_BYTES = 2 << 20;

    private long heapBytesAfterLastGc;

    private HeapTrimmer() {}

    /**
     * Schedules the periodic check.
     *
     * @param mayPause supplies whether VRRP's timers can tolerate a full collection, which takes up to 100 ms
     */
    public static void start(Scheduler scheduler, BooleanSupplier mayPause) {
        HeapTrimmer trimmer = new HeapTrimmer();
        scheduler.every("heap", () -> INTERVAL, () -> trimmer.trim(mayPause));
    }

    private void trim(BooleanSupplier mayPause) {
        Runtime runtime = Runtime.getRuntime();
        if (runtime.totalMemory() > heapBytesAfterLastGc + MAX_GROWTH_BYTES && mayPause.getAsBoolean()) {
            System.gc();
            heapBytesAfterLastGc = runtime.totalMemory();
        }
    }
}
