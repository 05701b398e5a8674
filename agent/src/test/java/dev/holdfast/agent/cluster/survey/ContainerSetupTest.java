package dev.holdfast.agent.cluster.survey;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ContainerSetupTest {
    private static final Path RUN_DIR = Path.of("/run/holdfast");

    @TempDir
    Path directory;

    @Test
    void namesTmpfsOptionIfRunDirIsReadOnly() {
        assertThat(ContainerSetup.checkRunDir(directory.resolve("holdfast"), _ -> true))
                .isEmpty();
        assertThat(ContainerSetup.checkRunDir(RUN_DIR, _ -> false).filter(Finding::isError))
                .map(Finding::text)
                .contains(
                        "The container cannot write to /run/holdfast. If you use --read-only, also add --tmpfs /run.");
    }

    @Test
    void reportsMissingMountOnlyForUnixSocket() throws IOException {
        Path socket = directory.resolve("docker.sock");
        assertThat(ContainerSetup.lacksSocket(URI.create("unix://" + socket))).isTrue();
        assertThat(ContainerSetup.lacksSocket(URI.create("unix://" + directory)))
                .isTrue();
        assertThat(ContainerSetup.lacksSocket(URI.create("unix://" + Files.createFile(socket))))
                .isFalse();
        assertThat(ContainerSetup.lacksSocket(URI.create("tcp://127.0.0.1:2375")))
                .isFalse();
    }
}
