package dev.holdfast.agent.runtime.script;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.holdfast.vrrp.engine.ffi.Libc;
import java.io.File;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Optional;

/**
 * A close-on-exec pipe(7) that a script's standard error is redirected to. Java cannot open a stream on a raw file
 * descriptor, so both ends are exposed as paths under {@code /proc/self/fd}.
 *
 * @param readFd the file descriptor of the read end
 * @param writeFd the file descriptor of the write end
 */
record Pipe(int readFd, int writeFd) implements AutoCloseable {
    /** From open(2). The value is the same on amd64 and arm64. */
    private static final int O_CLOEXEC = 02000000;

    private static final int WRITABLE_BY_ALL = 0622;

    /** Creates a pipe, or returns empty if that fails, for example because no file descriptors are left. */
    static Optional<Pipe> open() {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment fds = arena.allocate(JAVA_INT, 2);
            if (Libc.pipe2(fds, O_CLOEXEC) != 0) {
                return Optional.empty();
            }
            Pipe pipe = new Pipe(fds.getAtIndex(JAVA_INT, 0), fds.getAtIndex(JAVA_INT, 1));
            // Writing to /dev/stderr reopens the pipe, so a script that runs as another user needs write permission.
            Libc.fchmod(pipe.writeFd(), WRITABLE_BY_ALL);
            return Optional.of(pipe);
        }
    }

    /** Returns a path that opens the read end. */
    File source() {
        return new File("/proc/self/fd/" + readFd);
    }

    /** Returns a path that opens the write end. */
    File sink() {
        return new File("/proc/self/fd/" + writeFd);
    }

    /** Closes both descriptors. Streams opened through {@link #source} or {@link #sink} stay open. */
    @Override
    public void close() {
        try (Arena arena = Arena.ofConfined()) {
            Libc libc = new Libc(arena);
            libc.close(readFd);
            libc.close(writeFd);
        }
    }
}
