package dev.holdfast.vrrp.engine.ffi;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;

/**
 * CLOCK_BOOTTIME, clock_gettime(2): like {@link System#nanoTime}, but it keeps running while the host is suspended. After a resume, a MASTER must see
 * that its advertisement is overdue.
 */
public final class BootClock {
    /** The id of CLOCK_BOOTTIME, also for timerfd_create(2). */
    public static final int ID = 7;

    private static final int REALTIME = 0;

    private static final ThreadLocal<MemorySegment> TIMESPEC =
            ThreadLocal.withInitial(() -> Arena.ofAuto().allocate(MemoryLayout.sequenceLayout(2, JAVA_LONG)));

    private BootClock() {}

    /** Nanoseconds since boot; monotonic. Allocates only on a thread's first call. */
    public static long nanos() {
        return read(ID);
    }

    /** CLOCK_REALTIME, nanoseconds since 1970; may be set at any time. The kernel stamps packets by it. */
    public static long wallNanos() {
        return read(REALTIME);
    }

    private static long read(int clock) {
        MemorySegment timespec = TIMESPEC.get();
        if (!Libc.clockGettime(clock, timespec)) {
            throw new IllegalStateException("this kernel has no clock " + clock);
        }
        return timespec.getAtIndex(JAVA_LONG, 0) * 1_000_000_000L + timespec.getAtIndex(JAVA_LONG, 1);
    }
}
