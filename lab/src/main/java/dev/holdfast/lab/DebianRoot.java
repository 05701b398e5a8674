package dev.holdfast.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The file system of a fresh Debian with systemd, unpacked by debootstrap once and shared by all labs, which never write to it. */
final class DebianRoot {
    private static final Duration LIMIT = Duration.ofMinutes(10);
    private static final String PACKAGES = "systemd,systemd-sysv,dbus,iproute2,curl";

    private DebianRoot() {}

    /**
     * Its folder; making it takes a minute or two and the distribution's packages.
     *
     * @param release Debian's name for it
     * @param extraPackages packages that it has too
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
            // In a mount namespace of its own: debootstrap may leave file systems mounted behind.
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
            // Each boot is a host of its own.
            Files.writeString(staging.resolve("etc/machine-id"), "");
            Command.run("chmod", "755", staging.toString()).orThrow();
            return Files.move(staging, root, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new LabException("cannot make a Debian " + release, e);
        }
    }
}
