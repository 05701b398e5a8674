package dev.holdfast.vrrp.engine.loop;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Sets the scheduling policy of the calling thread, and of the garbage collector's threads. The latter matter because
 * every thread waits for them during a pause: on a busy host, a collection that needs a few milliseconds took up to 290
 * ms.
 */
public final class RealTimeScheduling {
    /**
     * The lowest real-time priority: above all normal threads, below the kernel's real-time threads. The kernel
     * throttles a runaway loop (sched_rt_runtime_us).
     */
    private static final int PRIORITY = 1;

    private static final int CALLING_THREAD = 0;
    private static final Path THREADS = Path.of("/proc/self/task");

    /** HotSpot's names for the threads that work during a pause. Concurrent marking keeps its normal priority. */
    private static final Pattern COLLECTOR_THREAD = Pattern.compile("VM Thread|GC Thread#\\d+");

    private RealTimeScheduling() {}

    /**
     * Makes the calling thread real-time (SCHED_RR) or normal. Its child threads and processes are always normal.
     *
     * @return an error message if the kernel rejected the change, or empty on success
     */
    public static Optional<String> set(boolean realTime) {
        return set(CALLING_THREAD, "the event loop", realTime);
    }

    /** Like {@link #set(boolean)}, for the collector's threads. Reads files, so do not call it on an event loop. */
    public static Optional<String> setCollector(boolean realTime) {
        return collectorThreadIds().stream()
                .flatMap(thread -> set(thread, "the garbage collector", realTime).stream())
                .findFirst();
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
            return Optional.of("Cannot " + (realTime ? "enable" : "disable") + " real-time scheduling for " + name
                    + ": " + reason + "; advertisements may be delayed when the host is busy");
        }
    }

    static List<Integer> collectorThreadIds() {
        try (Stream<Path> threads = Files.list(THREADS)) {
            return threads.filter(
                            thread -> COLLECTOR_THREAD.matcher(nameOf(thread)).matches())
                    .map(thread -> Integer.parseInt(thread.getFileName().toString()))
                    .toList();
        } catch (IOException e) {
            return List.of();
        }
    }

    private static String nameOf(Path thread) {
        try {
            return Files.readString(thread.resolve("comm")).strip();
        } catch (IOException e) {
            // The thread has just exited.
            return "";
        }
    }
}
