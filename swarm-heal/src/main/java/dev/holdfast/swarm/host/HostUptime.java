package dev.holdfast.swarm.host;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;

/**
 * Supplies this host's uptime. After a boot, the agent waits longer for the other managers before it forces a new
 * cluster ({@code swarm.heal.boot-grace}), because they may be booting too.
 */
@FunctionalInterface
public interface HostUptime {

    /**
     * Returns the time since the boot, including time in suspend. An unreadable uptime counts as zero, so that the boot
     * grace period applies.
     */
    Duration sinceBoot();

    /** Returns an implementation that reads {@code /proc/uptime}. */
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
