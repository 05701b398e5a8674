package dev.holdfast.vrrp.engine.ffi;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.charset.StandardCharsets;

/** Sends datagrams to Unix domain sockets, for which the JDK only supports streams; see unix(7). */
public final class UnixDatagram {
    private static final long SEND_TIMEOUT_MICROS = 1_000_000;

    private UnixDatagram() {}

    /**
     * Sends the text as one datagram, and waits for up to a second if the receiver's queue is full.
     *
     * @param name the receiver's socket: an absolute path, or {@code @} followed by a name in the abstract namespace
     * @throws IllegalArgumentException if it is no such name
     * @throws SystemCallException if it cannot be sent
     */
    public static void send(String name, String text) {
        try (Arena arena = Arena.ofConfined()) {
            Libc libc = new Libc(arena);
            MemorySegment address = Layouts.sockaddrUn(arena, name);
            MemorySegment data = arena.allocateFrom(JAVA_BYTE, text.getBytes(StandardCharsets.UTF_8));
            int fd = SystemCallException.check(
                    "cannot open a Unix socket", libc.socket(Linux.AF_UNIX, Linux.SOCK_DGRAM | Linux.SOCK_CLOEXEC, 0));
            try {
                libc.setsockopt(fd, Linux.SOL_SOCKET, Linux.SO_SNDTIMEO, Layouts.timeval(arena, SEND_TIMEOUT_MICROS));
                long sent = libc.sendto(fd, data, data.byteSize(), 0, address);
                if (sent < 0) {
                    throw new SystemCallException("cannot send to " + name, sent);
                }
            } finally {
                libc.close(fd);
            }
        }
    }
}
