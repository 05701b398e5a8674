package dev.holdfast.swarm.host;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;

/** How long ago this host booted. */
@FunctionalInterface
public interface HostUptime {

    /** {@return the time since the boot, suspended time included; zero if unreadable, so that the boot grace applies} */
    Duration sinceBoot();

    /** {@return the uptime from {@code /proc/uptime}} */
    static HostUptime ofThisHost() {
        return () -> {
            try {
                // For example "3501.25 6800.11".
                String seconds = Files.readString(Path.of("/proc/uptime")).split(" ", 2)[0];
                return Duration.parse("PT" + seconds + "S");
            } catch (IOException | DateTimeException e) {
                return Duration.ZERO;
            }
        };
    }
}
