package dev.holdfast.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Helps to run the agent with the README's {@code docker run} command on lab hosts, which cannot reach a registry. */
public final class ReadmeContainer {
    private static final String BASE_PACKAGES =
            "base-files,base-passwd,libc-bin,libstdc++6,zlib1g,dash,bash,coreutils,findutils,grep,sed,util-linux,curl,iproute2";

    private ReadmeContainer() {}

    /** Returns the README's {@code sudo docker run} command, on one line. */
    public static String command(Path repository) {
        Path readme = repository.resolve("README.md");
        try {
            return Files.readString(readme)
                    .replace("\\\n  ", "")
                    .lines()
                    .filter(line -> line.startsWith("sudo docker run"))
                    .findFirst()
                    .orElseThrow(() -> new LabException(readme + " has no line that starts with sudo docker run"));
        } catch (IOException e) {
            throw new LabException("cannot read " + readme, e);
        }
    }

    /** Unpacks a stand-in for the Dockerfile's base image from Debian's packages, once, and returns its directory. */
    public static Path unpackBaseImage(Path repository) {
        Path directory = repository.resolve("target/debian/container");
        String script = "deploy/common/unpack-debian $(dpkg --print-architecture) \"$0\" " + BASE_PACKAGES;
        Command.run(Duration.ofMinutes(10), List.of("sh", "-ec", script, directory.toString()), repository)
                .orThrow();
        return directory;
    }
}
