package dev.holdfast.vrrp.engine.loop;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * Sets the scheduling policy of the calling thread and of the JVM's VM thread. The caller waits whenever the VM thread
 * collects garbage. On a busy host, a collection of a few milliseconds took up to 290 ms, because the VM thread waited
 * for a CPU.
 */
public final class RealTimeScheduling {
    /**
     * The lowest real-time priority: above all normal threads, below the kernel's real-time threads. The kernel throttles a runaway loop
     * (sched_rt_runtime_us).
     */
    private static final int PRIORITY = 1;

    private static final int CALLING_THREAD = 0;
    private static final Path THREADS = Path.of("/proc/self/task");

    /** HotSpot's name for the thread that runs stop-the-world operations. */
    private static final String VM_THREAD_NAME = "VM Thread";

    private RealTimeScheduling() {}

    /**
     * Makes the calling thread real-time (SCHED_RR) or normal. Its child threads and processes are always normal.
     *
     * @return why the kernel refused, as text; empty if it did not
     */
    public static Optional<String> set(boolean realTime) {
        return set(CALLING_THREAD, "the event loop", realTime);
    }

    /** Sets the policy of the VM thread. Reads files, so don't call it on an event loop. */
    public static Optional<String> setVmThread(boolean realTime) {
        OptionalInt thread = vmThreadId();
        return thread.isPresent() ? set(thread.getAsInt(), "the garbage collector", realTime) : Optional.empty();
    }

    private static Optional<String> set(int thread, String name, boolean realTime) {
        int policy = (realTime ? Linux.SCHED_RR : Linux.SCHED_OTHER) | Linux.SCHED_RESET_ON_FORK;
        try (Arena arena = Arena.ofConfined()) {
            int result = new Libc(arena)
                    .schedSetscheduler(thread, policy, Layouts.schedParam(arena, realTime ? PRIORITY : 0));
            if (result == 0) {
                return Optional.empty();
            }
            String reason = Errno.EPERM.is(result)
                    ? "CAP_SYS_NICE is missing, or its cgroup has no real-time budget"
                    : Errno.describe(result);
            return Optional.of(name + " can't be scheduled " + (realTime ? "in real time" : "ordinarily") + ": "
                    + reason + "; on a busy host adverts may come late");
        }
    }

    /** The id of the VM thread; empty if it is not found. */
    static OptionalInt vmThreadId() {
        try (Stream<Path> threads = Files.list(THREADS)) {
            return threads.filter(thread -> VM_THREAD_NAME.equals(nameOf(thread)))
                    .mapToInt(thread -> Integer.parseInt(thread.getFileName().toString()))
                    .findFirst();
        } catch (IOException e) {
            return OptionalInt.empty();
        }
    }

    private static String nameOf(Path thread) {
        try {
            return Files.readString(thread.resolve("comm")).strip();
        } catch (IOException e) {
            // It has just ended.
            return "";
        }
    }
}
