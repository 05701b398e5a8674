package dev.holdfast.vrrp.engine.ffi;

import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.IntBuffer;
import java.util.stream.LongStream;

/**
 * Builds socket filters in classic BPF (linux/filter.h). Each instruction is a {@code long} that consists of the opcode
 * (16 bits), the jump offsets for true and for false (8 bits each), and the operand (32 bits).
 */
public final class Bpf {
    public static final int LOAD_WORD = 0x20;
    public static final int LOAD_HALF = 0x28;
    public static final int LOAD_BYTE = 0x30;
    /** Loads the length of the IPv4 header at the offset into the index register. */
    public static final int LOAD_HEADER_LENGTH = 0xB1;

    /** Loads the byte at the index register plus the offset. */
    public static final int LOAD_BYTE_INDEXED = 0x50;

    public static final int JUMP_IF_EQUAL = 0x15;

    /** The maximum length of a program (BPF_MAXINSNS). */
    public static final int MAX_INSTRUCTIONS = 4096;

    /** Makes an offset relative to the IP header when it is added to it (SKF_NET_OFF). */
    public static final int NETWORK_HEADER = -0x100000;

    private static final int RETURN = 0x06;

    /** A filter returns the number of bytes to keep, and this is more than any packet has. */
    private static final int ALL_BYTES = 0x40000;

    /** The instruction that accepts the whole packet. */
    public static final long PASS = instruction(RETURN, 0, 0, ALL_BYTES);
    /** The instruction that drops the packet. */
    public static final long DROP = instruction(RETURN, 0, 0, 0);

    private Bpf() {}

    /** Encodes an instruction as a little-endian {@code struct sock_filter}. */
    public static long instruction(int code, int ifTrue, int ifFalse, int operand) {
        return code | (long) ifTrue << 16 | (long) ifFalse << 24 | (operand & 0xFFFF_FFFFL) << 32;
    }

    /** Encodes an instruction that loads from an offset in the packet, in network byte order. */
    public static long load(int code, int offset) {
        return instruction(code, 0, 0, offset);
    }

    /** Encodes a jump over the next {@code count} instructions, taken if the accumulator differs from the value. */
    public static long skipUnlessEqual(int value, int count) {
        return instruction(JUMP_IF_EQUAL, 0, count, value);
    }

    /** Encodes a jump over the next {@code count} instructions, taken if the accumulator equals the value. */
    public static long skipIfEqual(int value, int count) {
        return instruction(JUMP_IF_EQUAL, count, 0, value);
    }

    /** Ends a program: the packet passes if the accumulator holds one of the values, and is dropped otherwise. */
    public static long[] passOnly(LongStream.Builder program, int[] values) {
        for (int value : values) {
            program.add(skipUnlessEqual(value, 1)).add(PASS);
        }
        return program.add(DROP).build().toArray();
    }

    /**
     * Appends instructions that return the verdict if the packet contains these bytes at the offset. The number of
     * bytes must be a multiple of four.
     */
    public static void endIfEqual(LongStream.Builder program, int offset, byte[] bytes, long verdict) {
        IntBuffer words = ByteBuffer.wrap(bytes).asIntBuffer();
        for (int i = 0; i < words.limit(); i++) {
            // At the first word that differs, jump past the verdict. Each remaining word has a load and a jump.
            int remainingWords = words.limit() - 1 - i;
            program.add(load(LOAD_WORD, offset + Integer.BYTES * i));
            program.add(skipUnlessEqual(words.get(i), 2 * remainingWords + 1));
        }
        program.add(verdict);
    }

    /** Attaches the program to a socket, and returns 0 or -errno. */
    public static int attach(Libc libc, int fd, long... program) {
        try (Arena scratch = Arena.ofConfined()) {
            return libc.setsockopt(fd, Linux.SOL_SOCKET, Linux.SO_ATTACH_FILTER, Layouts.sockFprog(scratch, program));
        }
    }
}
