package dev.holdfast.lab.bench;

import dev.holdfast.lab.LabException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * The resource usage of a process and its descendants. keepalived runs as two processes, and Holdfast as one.
 *
 * @param cpuTicks the user and system CPU time, in hundredths of a second
 * @param residentBytes the total resident memory
 */
record Usage(long cpuTicks, long residentBytes) {
    /** USER_HZ, the unit of the times in proc(5), which does not depend on the kernel's tick rate. */
    private static final double TICKS_PER_SECOND = 100;

    static Usage of(long pid) {
        return ProcessHandle.of(pid).stream()
                .flatMap(process -> Stream.concat(Stream.of(process), process.descendants()))
                .map(process ->
                        new Usage(ticks(read(process.pid(), "stat")), residentBytes(read(process.pid(), "status"))))
                .reduce(new Usage(0, 0), Usage::plus);
    }

    /** Returns the CPU time of the process alone, in hundredths of a second. */
    static long ticksOf(long pid) {
        return ticks(read(pid, "stat"));
    }

    private Usage plus(Usage other) {
        return new Usage(cpuTicks + other.cpuTicks, residentBytes + other.residentBytes);
    }

    double cpuSeconds() {
        return cpuTicks / TICKS_PER_SECOND;
    }

    /** Returns the CPU usage since an earlier sample, as a percentage of one core. */
    double percentOfACoreSince(Usage earlier, double seconds) {
        return (cpuTicks - earlier.cpuTicks) / TICKS_PER_SECOND / seconds * 100;
    }

    private static String read(long pid, String file) {
        try {
            return Files.readString(Path.of("/proc/" + pid + "/" + file));
        } catch (IOException e) {
            throw new LabException("process " + pid + " exited during the measurement", e);
        }
    }

    /** Returns the sum of utime and stime, which are fields 14 and 15 of /proc/PID/stat. */
    static long ticks(String stat) {
        // The second field is the command name in parentheses, which may itself contain spaces and parentheses.
        String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
        return Long.parseLong(fields[11]) + Long.parseLong(fields[12]);
    }

    /** Returns the resident memory that the process has written to, which the kernel can neither share nor reclaim. */
    static long privateBytes(long pid) {
        return bytesOf("Private_Dirty:", read(pid, "smaps_rollup"));
    }

    /** Returns VmRSS from /proc/PID/status, in bytes. */
    static long residentBytes(String status) {
        return bytesOf("VmRSS:", status);
    }

    private static long bytesOf(String field, String file) {
        return file.lines()
                .filter(line -> line.startsWith(field))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) * 1024)
                .sum();
    }
}
