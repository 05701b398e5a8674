package dev.holdfast.agent.runtime.script;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.File;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.Optional;

/** The calls of the C library that scripts need and the JDK does not offer. */
final class Posix {
    /** SIGKILL, signal(7): the same number on every architecture of Linux. */
    private static final int SIGKILL = 9;

    /** open(2): the same number on every architecture that Java 25 runs on. */
    private static final int O_CLOEXEC = 02000000;

    private static final MethodHandle PIPE2 = handle("pipe2", FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT));
    private static final MethodHandle FCHMOD = handle("fchmod", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT));
    private static final MethodHandle CLOSE = handle("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
    private static final MethodHandle KILL = handle("kill", FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT));
    private static final MethodHandle GETEUID = handle("geteuid", FunctionDescriptor.of(JAVA_INT));

    private Posix() {}

    /** A close-on-exec pipe: {@code out} is the read end, {@code in} the write end. */
    record Pipe(int out, int in) implements AutoCloseable {
        /** The end to read from, as a file. */
        File source() {
            return new File("/proc/self/fd/" + out);
        }

        /** The end to write to, as a file. */
        File sink() {
            return new File("/proc/self/fd/" + in);
        }

        /** Closes the two descriptors, but not those opened through the files. */
        @Override
        public void close() {
            try {
                int _ = (int) CLOSE.invokeExact(out);
                int _ = (int) CLOSE.invokeExact(in);
            } catch (Throwable e) {
                throw new AssertionError("close(2) can't be called", e);
            }
        }
    }

    /** Creates a pipe with write permission for all users; empty if that fails. */
    static Optional<Pipe> pipe() {
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment ends = arena.allocate(JAVA_INT, 2);
            if ((int) PIPE2.invokeExact(ends, O_CLOEXEC) != 0) {
                return Optional.empty();
            }
            Pipe pipe = new Pipe(ends.getAtIndex(JAVA_INT, 0), ends.getAtIndex(JAVA_INT, 1));
            // A script that runs as another user reopens the pipe when it writes to /dev/stderr.
            int _ = (int) FCHMOD.invokeExact(pipe.in(), 0622);
            return Optional.of(pipe);
        } catch (Throwable e) {
            throw new AssertionError("pipe2(2) can't be called", e);
        }
    }

    /** Kills the process group of {@code leader}. Does nothing if the group no longer exists. */
    static void killGroup(long leader) {
        if (leader <= 1) {
            throw new IllegalArgumentException("process " + leader + " does not lead a script's process group");
        }
        try {
            int _ = (int) KILL.invokeExact((int) -leader, SIGKILL);
        } catch (Throwable e) {
            throw new AssertionError("kill(2) can't be called", e);
        }
    }

    /** The user this process acts as. */
    static int effectiveUser() {
        try {
            return (int) GETEUID.invokeExact();
        } catch (Throwable e) {
            throw new AssertionError("geteuid(2) can't be called", e);
        }
    }

    private static MethodHandle handle(String name, FunctionDescriptor type) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), type);
    }
}
