package dev.holdfast.lab;

import dev.holdfast.lab.AgentProcess.LaunchOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A wall clock that only one agent sees, and that can be set while the agent runs. It uses libfaketime, because
 * CLOCK_REALTIME has no namespaces and tests must not change the machine's clock. CLOCK_MONOTONIC is unaffected, just
 * as when an administrator or NTP sets the clock.
 */
final class FakeClock {
    private static final String FILE = "clock";

    private FakeClock() {}

    /** Returns the path of libfaketime, if the faketime package is installed. */
    static Optional<Path> library() {
        try (DirectoryStream<Path> architectures = Files.newDirectoryStream(Path.of("/usr/lib"), "*-linux-gnu")) {
            for (Path architecture : architectures) {
                Path found = architecture.resolve("faketime/libfaketimeMT.so.1");
                if (Files.exists(found)) {
                    return Optional.of(found);
                }
            }
            return Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the launch options that give a host's agent a fake clock, which initially shows the real time. */
    static LaunchOptions around(Host host) {
        set(host, Duration.ZERO);
        return new LaunchOptions(
                List.of(),
                List.of(
                        "LD_PRELOAD="
                                + library().orElseThrow(() -> new LabException("the package faketime is missing")),
                        "FAKETIME_TIMESTAMP_FILE=" + host.directory().resolve(FILE),
                        "FAKETIME_NO_CACHE=1",
                        "FAKETIME_DONT_FAKE_MONOTONIC=1",
                        // Without this, the JVM's timed waits return immediately and spin.
                        "FAKETIME_FORCE_MONOTONIC_FIX=0"));
    }

    /** Sets the offset of the agent's clock from the real time. A negative offset is in the past. */
    static void set(Host host, Duration offset) {
        try {
            // Replace the file atomically, because libfaketime reads it whenever the agent reads the clock.
            Path next = host.write(FILE + ".new", "%+d\n".formatted(offset.toSeconds()));
            Files.move(
                    next,
                    host.directory().resolve(FILE),
                    StandardCopyOption.ATOMIC_MOVE,
                    StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
