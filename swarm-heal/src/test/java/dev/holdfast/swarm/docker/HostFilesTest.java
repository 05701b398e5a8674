package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link HostFiles} with a directory that stands in for the host's root. */
class HostFilesTest {
    private static final Path SETTINGS = Path.of("/etc/docker/daemon.json");

    @TempDir
    private Path root;

    @Test
    void followsAbsoluteLinksWithinTheHostsRoot() throws IOException {
        Path file = Files.writeString(
                Files.createDirectories(root.resolve("store/docker")).resolve("real.json"), "{}");
        Files.createSymbolicLink(file.resolveSibling("daemon.json"), Path.of("../docker/real.json"));
        Files.createSymbolicLink(
                Files.createDirectory(root.resolve("etc")).resolve("docker"), Path.of("/store/docker"));

        assertThat(new HostFiles(root, _ -> true).find(SETTINGS)).contains(file);
    }

    @Test
    void distinguishesAMissingFileFromOneThatIsNotMounted() throws IOException {
        HostFiles files = new HostFiles(root, MountTable.parse("tmpfs /etc/docker tmpfs ro 0 0")::isOnMount);
        Files.createDirectories(root.resolve("var/lib/docker"));

        assertThat(files.resolve(SETTINGS)).doesNotExist();
        assertThatIOException()
                .isThrownBy(() -> files.resolve(Path.of("/var/lib/docker")))
                .withMessage("/var/lib/docker, which is not mounted in Holdfast's container");
        assertThat(files.find(Path.of("/var/lib/docker"))).isEmpty();
    }

    @Test
    void cannotSeeTheTargetOfALinkThatLeavesTheMount() throws IOException {
        Files.createSymbolicLink(
                Files.createDirectories(root.resolve("etc/docker")).resolve("daemon.json"), Path.of("/store/a.json"));
        HostFiles files = new HostFiles(root, path -> path.startsWith("/etc/docker"));

        assertThatIOException().isThrownBy(() -> files.resolve(SETTINGS)).withMessageStartingWith("/store/a.json");
    }

    @Test
    void findsNothingInALoopOfLinks() throws IOException {
        Files.createSymbolicLink(root.resolve("etc"), Path.of("etc"));

        assertThat(new HostFiles(root, _ -> true).find(SETTINGS)).isEmpty();
    }
}
