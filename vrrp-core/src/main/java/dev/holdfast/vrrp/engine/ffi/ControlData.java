package dev.holdfast.vrrp.engine.ffi;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/** Iterates over the control messages that recvmsg(2) returns, without allocating memory; see cmsg(3). */
final class ControlData {

    private static final long CAPACITY_BYTES = 128;

    // struct cmsghdr: u64 length, including this header | i32 level | i32 type
    private static final long HEADER_BYTES = 16;
    private static final long LEVEL_OFFSET = 8;
    private static final long TYPE_OFFSET = 12;

    private final MemorySegment control;
    private long limit;
    private long messageStart;
    private long nextStart;
    private long messageLength;

    ControlData(Arena arena) {
        this.control = arena.allocate(CAPACITY_BYTES, Long.BYTES);
    }

    MemorySegment segment() {
        return control;
    }

    /** Moves before the first message. */
    void rewind(long written) {
        limit = Math.min(CAPACITY_BYTES, written);
        nextStart = 0;
    }

    /** Moves to the next message; false after the last one, and at a malformed one. */
    boolean next() {
        messageStart = nextStart;
        if (limit - messageStart < HEADER_BYTES) {
            return false;
        }
        messageLength = control.get(JAVA_LONG, messageStart);
        if (messageLength < HEADER_BYTES || messageLength > limit - messageStart) {
            return false;
        }
        // Messages are padded to a multiple of eight bytes (CMSG_ALIGN).
        nextStart = messageStart + ((messageLength + 7) & ~7L);
        return true;
    }

    /** Returns whether this message has the given level and type and is long enough. */
    boolean is(int level, int type, long dataBytes) {
        return control.get(JAVA_INT, messageStart + LEVEL_OFFSET) == level
                && control.get(JAVA_INT, messageStart + TYPE_OFFSET) == type
                && messageLength >= HEADER_BYTES + dataBytes;
    }

    /** Returns the offset of this message's data. */
    long data() {
        return messageStart + HEADER_BYTES;
    }
}
