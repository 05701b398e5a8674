package dev.holdfast.lab.bench;

import dev.holdfast.lab.LabException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;

/**
 * Describes the machine and the time of a run.
 *
 * @param date when the run started
 * @param kernel the kernel release
 * @param cores the number of CPUs
 * @param loadBefore the one-minute load average before anything was started
 */
record Machine(Instant date, String kernel, int cores, double loadBefore) {
    static Machine now() {
        return new Machine(
                Instant.now(),
                System.getProperty("os.version", "unknown"),
                Runtime.getRuntime().availableProcessors(),
                load());
    }

    /** Returns the one-minute load average. */
    static double load() {
        try {
            String loadavg = Files.readString(Path.of("/proc/loadavg"));
            return Double.parseDouble(loadavg.substring(0, loadavg.indexOf(' ')));
        } catch (IOException e) {
            throw new LabException("cannot read the load average", e);
        }
    }
}
