package dev.holdfast.agent.jvm;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Collects old garbage now and then. By itself, the serial collector first lets the heap grow to its maximum. */
public final class HeapTrimmer {
    private static final Duration INTERVAL = Duration.ofSeconds(20);
    private static final long MAX_GROWTH_BYTES = 2 << 20;

    private HeapTrimmer() {}

    /** {@code mayPause} tells whether VRRP can bear a full collection, which takes up to a tenth of a second. */
    public static void start(BooleanSupplier mayPause) {
        Thread.ofVirtual().name("heap").start(() -> {
            Runtime java = Runtime.getRuntime();
            long trimmed = 0;
            try {
                while (true) {
                    Thread.sleep(INTERVAL);
                    if (java.totalMemory() > trimmed + MAX_GROWTH_BYTES && mayPause.getAsBoolean()) {
                        System.gc();
                        trimmed = java.totalMemory();
                    }
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }
}
