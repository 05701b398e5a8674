package dev.holdfast.vrrp.engine.ffi;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;

/**
 * Reads CLOCK_BOOTTIME, which is like {@link System#nanoTime} but keeps running while the host is suspended. After a
 * resume, a MASTER can therefore tell that it has been silent, and that another host may have taken over.
 */
public final class BootClock {
    private static final int CLOCK_BOOTTIME = 7;

    private static final ThreadLocal<MemorySegment> TIMESPEC =
            ThreadLocal.withInitial(() -> Arena.ofAuto().allocate(MemoryLayout.sequenceLayout(2, JAVA_LONG)));

    private BootClock() {}

    /** Returns the nanoseconds since the host booted. */
    public static long nanos() {
        MemorySegment timespec = TIMESPEC.get();
        if (!Libc.clockGettime(CLOCK_BOOTTIME, timespec)) {
            throw new IllegalStateException("this kernel does not support CLOCK_BOOTTIME");
        }
        return timespec.getAtIndex(JAVA_LONG, 0) * 1_000_000_000L + timespec.getAtIndex(JAVA_LONG, 1);
    }
}
