package dev.holdfast.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The root file system of a minimal Debian with systemd. It is created once with debootstrap, and then shared read-only
 * by all labs.
 */
final class DebianRoot {
    private static final Duration LIMIT = Duration.ofMinutes(10);
    private static final String PACKAGES = "systemd,systemd-sysv,dbus,iproute2,curl";

    private DebianRoot() {}

    /**
     * Returns the root directory. The first call downloads the packages, which takes a minute or two.
     *
     * @param release the Debian code name, such as {@code trixie}
     * @param extraPackages additional packages to install
     */
    static synchronized Path of(String release, String... extraPackages) {
        String extra = Stream.of(extraPackages).map(name -> "," + name).collect(Collectors.joining());
        Path root =
                Path.of("target", "debian", release + extra.replace(',', '-')).toAbsolutePath();
        if (Files.isDirectory(root)) {
            return root;
        }
        try {
            Files.createDirectories(root.getParent());
            Path staging = Files.createTempDirectory(root.getParent(), release);
            // Use a separate mount namespace, because debootstrap may leave file systems mounted.
            Command.run(
                            LIMIT,
                            List.of(
                                    "unshare",
                                    "--mount",
                                    "debootstrap",
                                    "--variant=minbase",
                                    "--include=" + PACKAGES + extra,
                                    release,
                                    staging.toString()))
                    .orThrow();
            // With an empty machine-id, systemd generates a new ID for each host that boots from this root.
            Files.writeString(staging.resolve("etc/machine-id"), "");
            Command.run("chmod", "755", staging.toString()).orThrow();
            return Files.move(staging, root, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new LabException("cannot bootstrap Debian " + release, e);
        }
    }
}
