package dev.holdfast.swarm.host;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.host.AtomicFile.Mode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@link AtomicFile} on a real directory. */
class AtomicFileTest {
    @TempDir
    Path directory;

    @Test
    void keepsOldContentUnlessCommitted() throws IOException {
        Path target = Files.writeString(directory.resolve("state"), "old");
        try (AtomicFile file = new AtomicFile(target, Mode.PRIVATE_DURABLE)) {
            file.stage("new".getBytes(UTF_8));
        }
        assertThat(target).hasContent("old");
        assertThat(directory.toFile().list()).containsExactly("state");
    }

    @Test
    void doesNotWriteThroughLeftoverSymlink() throws IOException {
        Path other = Files.writeString(directory.resolve("other"), "untouched");
        Files.createSymbolicLink(directory.resolve(".secret.tmp"), other);
        Path target = directory.resolve("secret");

        AtomicFile.write(target, "new".getBytes(UTF_8), Mode.PRIVATE_DURABLE);

        assertThat(other).hasContent("untouched");
        assertThat(target).hasContent("new");
        assertThat(Files.getPosixFilePermissions(target)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
    }
}
