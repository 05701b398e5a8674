package dev.holdfast.vrrp.engine.ffi;

import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;

/**
 * CLOCK_BOOTTIME: the clock of {@link System#nanoTime}, but it goes on while the host is suspended, clock_gettime(2). A
 * MASTER that wakes up must know that it was away; by nanoTime it would take the advert that is long overdue for one in time.
 */
public final class BootClock {
    /** For timerfd_create(2) too. */
    public static final int ID = 7;

    private static final int REALTIME = 0;

    private static final ThreadLocal<MemorySegment> TIMESPEC =
            ThreadLocal.withInitial(() -> Arena.ofAuto().allocate(MemoryLayout.sequenceLayout(2, JAVA_LONG)));

    private BootClock() {}

    /** Nanoseconds since the host was booted; never steps back. Allocates nothing but on a thread's first call. */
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
