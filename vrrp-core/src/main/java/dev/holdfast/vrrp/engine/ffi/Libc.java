package dev.holdfast.vrrp.engine.ffi;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.invoke.MethodHandle;

/**
 * Bindings for the C library's system calls. Unless documented otherwise, a method returns the call's result, or the
 * negated {@linkplain Errno error number} on failure. An instance is not thread-safe, because it has a single buffer
 * for capturing errno.
 */
public final class Libc {
    private static final Linker LINKER = Linker.nativeLinker();
    private static final StructLayout CALL_STATE = Linker.Option.captureStateLayout();
    private static final long ERRNO_OFFSET = CALL_STATE.byteOffset(MemoryLayout.PathElement.groupElement("errno"));

    // All functions are linked with one of three signatures, because the JVM generates code for each signature, which
    // costs time and memory at every start. This is safe on both supported architectures: they pass up to six integers
    // or pointers in registers, an int is the lower half of a register, and a function ignores extra arguments.

    /** The signature of sendto(2): descriptor, buffer, length, flags, address and address length. */
    private static final FunctionDescriptor BUFFER_SIGNATURE =
            FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, ADDRESS, JAVA_LONG, JAVA_LONG, ADDRESS, JAVA_LONG);

    /** The signature of setsockopt(2): three integers, a buffer and its length. */
    private static final FunctionDescriptor OPTION_SIGNATURE =
            FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, ADDRESS, JAVA_LONG);

    /**
     * The signature for calls that do not capture errno. Capturing allocates a small object for each call, which would
     * add up in a packet flood.
     */
    private static final FunctionDescriptor NO_ERRNO_SIGNATURE =
            FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG);

    private static final MethodHandle BIND = link("bind", BUFFER_SIGNATURE);
    private static final MethodHandle CONNECT = link("connect", BUFFER_SIGNATURE);
    private static final MethodHandle GETSOCKNAME = link("getsockname", BUFFER_SIGNATURE);
    private static final MethodHandle SENDTO = link("sendto", BUFFER_SIGNATURE);
    private static final MethodHandle SENDMSG = link("sendmsg", BUFFER_SIGNATURE);
    private static final MethodHandle RECV = link("recv", BUFFER_SIGNATURE);
    private static final MethodHandle CLOSE = link("close", BUFFER_SIGNATURE);

    private static final MethodHandle SOCKET = link("socket", OPTION_SIGNATURE);
    private static final MethodHandle SETSOCKOPT = link("setsockopt", OPTION_SIGNATURE);

    private static final MethodHandle SCHED_SETSCHEDULER = link("sched_setscheduler", OPTION_SIGNATURE);

    private static final MethodHandle RECVMSG = linkWithoutErrno("recvmsg");

    // No caller needs errno from these, so they use the signature without it.
    private static final MethodHandle SIGNAL = linkWithoutErrno("signal");
    private static final MethodHandle CLOCK_GETTIME = linkWithoutErrno("clock_gettime");
    private static final MethodHandle PIPE2 = linkWithoutErrno("pipe2");
    private static final MethodHandle FCHMOD = linkWithoutErrno("fchmod");
    private static final MethodHandle KILL = linkWithoutErrno("kill");
    private static final MethodHandle GETEUID = linkWithoutErrno("geteuid");
    private static final MethodHandle GETPWNAM = linkWithoutErrno("getpwnam");
    private static final MethodHandle GETGRNAM = linkWithoutErrno("getgrnam");

    private final MemorySegment callState;
    private final MemorySegment intOption;

    /** @param arena must outlive this object, and be accessible to the threads that use it */
    public Libc(Arena arena) {
        this.callState = arena.allocate(CALL_STATE);
        this.intOption = arena.allocate(JAVA_INT);
    }

    private static MethodHandle link(String name, FunctionDescriptor signature) {
        return LINKER.downcallHandle(
                LINKER.defaultLookup().findOrThrow(name), signature, Linker.Option.captureCallState("errno"));
    }

    private static MethodHandle linkWithoutErrno(String name) {
        return LINKER.downcallHandle(LINKER.defaultLookup().findOrThrow(name), NO_ERRNO_SIGNATURE);
    }

    /** Returns a segment's address, after checking that it has not been freed, as the linker would. */
    private static long address(MemorySegment segment) {
        if (!segment.scope().isAlive()) {
            throw new IllegalStateException("the memory was already freed");
        }
        return segment.address();
    }

    /** socket(2): the descriptor, or -errno. */
    public int socket(int domain, int type, int protocol) {
        return callWithOption(SOCKET, domain, type, protocol, MemorySegment.NULL);
    }

    /** setsockopt(2) with the whole segment as the value: 0, or -errno. */
    public int setsockopt(int fd, int level, int name, MemorySegment value) {
        return callWithOption(SETSOCKOPT, fd, level, name, value);
    }

    /** setsockopt(2) with an int as the value: 0, or -errno. */
    public int setsockopt(int fd, int level, int name, int value) {
        intOption.set(JAVA_INT, 0, value);
        return setsockopt(fd, level, name, intOption);
    }

    /** bind(2) to the whole segment as the address: 0, or -errno. */
    public int bind(int fd, MemorySegment address) {
        return callWithBuffer(BIND, fd, address, address.byteSize());
    }

    /** connect(2) to the whole segment as the address: 0, or -errno. */
    public int connect(int fd, MemorySegment address) {
        return callWithBuffer(CONNECT, fd, address, address.byteSize());
    }

    /** getsockname(2) into the whole segment: 0, or -errno. */
    public int getsockname(int fd, MemorySegment address) {
        intOption.set(JAVA_INT, 0, (int) address.byteSize());
        // The length is an in-out parameter, so it is passed as a pointer.
        return callWithBuffer(GETSOCKNAME, fd, address, intOption.address());
    }

    /** sendto(2): the number of bytes sent, or -errno. */
    public long sendto(int fd, MemorySegment data, long length, int flags, MemorySegment address) {
        try {
            return orErrno((long)
                    SENDTO.invokeExact(callState, (long) fd, data, length, (long) flags, address, address.byteSize()));
        } catch (Throwable t) {
            throw unexpected(t);
        }
    }

    /** sendmsg(2) with a {@link Layouts#MSGHDR}: the number of bytes sent, or -errno.  */
    public long sendmsg(int fd, MemorySegment message, int flags) {
        try {
            return orErrno((long)
                    SENDMSG.invokeExact(callState, (long) fd, message, (long) flags, 0L, MemorySegment.NULL, 0L));
        } catch (Throwable t) {
            throw unexpected(t);
        }
    }

    /**
     * recvmsg(2) with a {@link Layouts#MSGHDR}: the number of bytes received, or -1 without errno. That is usually
     * EAGAIN. Other errors occur once, and epoll(7) reports any remaining data.
     */
    public static long recvmsg(int fd, MemorySegment message, int flags) {
        try {
            return (long) RECVMSG.invokeExact((long) fd, address(message), (long) flags, 0L);
        } catch (Throwable t) {
            throw unexpected(t);
        }
    }

    /** recv(2) into the whole segment: the number of bytes received, or -errno. */
    public long recv(int fd, MemorySegment data, int flags) {
        try {
            return orErrno((long) RECV.invokeExact(
                    callState, (long) fd, data, data.byteSize(), (long) flags, MemorySegment.NULL, 0L));
        } catch (Throwable t) {
            throw unexpected(t);
        }
    }

    /** close(2): 0, or -errno; the descriptor is gone in either case. */
    public int close(int fd) {
        return callWithBuffer(CLOSE, fd, MemorySegment.NULL, 0);
    }

    /** sched_setscheduler(2) of a thread, 0 for the calling one: 0, or -errno. */
    public int schedSetscheduler(int thread, int policy, MemorySegment parameters) {
        return callWithOption(SCHED_SETSCHEDULER, thread, policy, parameters.address(), MemorySegment.NULL);
    }

    /** clock_gettime(2); whether the kernel has that clock. */
    static boolean clockGettime(int clock, MemorySegment timespec) {
        try {
            return (int) (long) CLOCK_GETTIME.invokeExact((long) clock, address(timespec), 0L, 0L) == 0;
        } catch (Throwable t) {
            throw unexpected(t);
        }
    }

    /** signal(2) with SIG_DFL. */
    public static void resetSignal(int number) {
        callWithoutErrno(SIGNAL, number, 0);
    }

    /** pipe2(2) into an array of two ints: 0, or -1 without errno. */
    public static int pipe2(MemorySegment fds, int flags) {
        return (int) callWithoutErrno(PIPE2, address(fds), flags);
    }

    /** fchmod(2): 0, or -1 without errno. */
    public static int fchmod(int fd, int mode) {
        return (int) callWithoutErrno(FCHMOD, fd, mode);
    }

    /** kill(2) of a process or, if {@code pid} is negative, of a process group: 0, or -1 without errno. */
    public static int kill(long pid, int signal) {
        return (int) callWithoutErrno(KILL, pid, signal);
    }

    /** geteuid(2): the effective user ID of this process. */
    public static int geteuid() {
        return (int) callWithoutErrno(GETEUID, 0, 0);
    }

    /** getpwnam(3): a pointer to a static {@code struct passwd}, or NULL. The next call overwrites the struct. */
    public static MemorySegment getpwnam(MemorySegment name) {
        return MemorySegment.ofAddress(callWithoutErrno(GETPWNAM, address(name), 0));
    }

    /** getgrnam(3): a pointer to a static {@code struct group}, or NULL. The next call overwrites the struct. */
    public static MemorySegment getgrnam(MemorySegment name) {
        return MemorySegment.ofAddress(callWithoutErrno(GETGRNAM, address(name), 0));
    }

    /**
     * Calls a function with up to two arguments. Avoid this for frequent calls, which need a constant method handle.
     */
    private static long callWithoutErrno(MethodHandle function, long first, long second) {
        try {
            return (long) function.invokeExact(first, second, 0L, 0L);
        } catch (Throwable t) {
            throw unexpected(t);
        }
    }

    /** Calls a function that is linked with {@link #OPTION_SIGNATURE}: its result, or -errno. */
    private int callWithOption(MethodHandle function, long first, long second, long third, MemorySegment value) {
        try {
            return orErrno((int) (long) function.invokeExact(callState, first, second, third, value, value.byteSize()));
        } catch (Throwable t) {
            throw unexpected(t);
        }
    }

    /** Calls a function that is linked with {@link #BUFFER_SIGNATURE}: its result, or -errno. */
    private int callWithBuffer(MethodHandle function, long fd, MemorySegment data, long length) {
        try {
            long result = (long) function.invokeExact(callState, fd, data, length, 0L, MemorySegment.NULL, 0L);
            return orErrno((int) result);
        } catch (Throwable t) {
            throw unexpected(t);
        }
    }

    /** Initializes this class, which links the functions, or waits for the thread that is doing so. */
    public static void load() {
        // The static fields do the work.
    }

    private int orErrno(int result) {
        return result >= 0 ? result : -callState.get(JAVA_INT, ERRNO_OFFSET);
    }

    private long orErrno(long result) {
        return result >= 0 ? result : -callState.get(JAVA_INT, ERRNO_OFFSET);
    }

    /** Converts a downcall's exception, which can only stem from invalid use of memory or from a JVM error. */
    private static RuntimeException unexpected(Throwable t) {
        return switch (t) {
            case RuntimeException e -> e;
            case Error e -> throw e;
            default -> new IllegalStateException(t);
        };
    }
}
