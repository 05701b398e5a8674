package dev.holdfast.vrrp.engine.ffi;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** Iterates over the control messages that recvmsg(2) returns, without allocating memory; see cmsg(3). */
final class ControlData {

    private static final long CAPACITY = 128;
    private static final long HEADER = 16;
    private static final long LEVEL = 8;
    private static final long TYPE = 12;

    private final MemorySegment control;
    private long length;
    private long at;
    private long next;
    private long size;

    ControlData(Arena arena) {
        this.control = arena.allocate(CAPACITY, Long.BYTES);
    }

    MemorySegment segment() {
        return control;
    }

    /** Moves before the first message. */
    void rewind(long written) {
        length = Math.min(CAPACITY, written);
        next = 0;
    }

    /** Moves to the next message; false after the last one, and at a malformed one. */
    boolean next() {
        at = next;
        if (length - at < HEADER) {
            return false;
        }
        size = control.get(JAVA_LONG, at);
        if (size < HEADER || size > length - at) {
            return false;
        }
        next = at + ((size + 7) & ~7L);
        return true;
    }

    /** Returns whether this message has the given level and type and is long enough. */
    boolean is(int level, int type, long bytes) {
        return control.get(JAVA_INT, at + LEVEL) == level
                && control.get(JAVA_INT, at + TYPE) == type
                && size >= HEADER + bytes;
    }

    /** Returns the offset of this message's data. */
    long data() {
        return at + HEADER;
    }
}
