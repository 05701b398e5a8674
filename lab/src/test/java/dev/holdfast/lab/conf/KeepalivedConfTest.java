package dev.holdfast.lab.conf;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that Holdfast reads every file that keepalived accepts with the same settings, except for the
 * {@link KnownDifferences}.
 */
@Tag("e2e")
class KeepalivedConfTest {
    private static final String DIRECTORY = "holdfast.keepalived.folder";
    private static final long FIRST = Long.getLong("holdfast.simulation.seed", 1);
    private static final int COUNT = Integer.getInteger("holdfast.simulation.schedules", 10);

    @TempDir
    Path directory;

    private Comparison comparison;

    @BeforeEach
    void prepare() {
        comparison = new Comparison(directory, List.of());
    }

    static List<Path> typicalFiles() throws IOException {
        try (Stream<Path> files = Files.list(Path.of("src/test/resources/keepalived.conf"))) {
            return files.sorted().toList();
        }
    }

    @ParameterizedTest
    @MethodSource("typicalFiles")
    void readsTypicalFilesLikeKeepalived(Path file) throws IOException {
        String text = Files.readString(file);
        assertThat(comparison.keepalivedRefusal(text)).isEmpty();
        assertThat(comparison.of(text)).as(text).isEmpty();
    }

    static List<Path> foreign() throws IOException {
        if (System.getProperty(DIRECTORY) == null) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(Path.of(System.getProperty(DIRECTORY)))) {
            return files.filter(Files::isRegularFile).sorted().toList();
        }
    }

    /** Compares the files in a directory of your choice. Files that keepalived rejects are reported as skipped. */
    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("foreign")
    void readsDirectoryOfFilesLikeKeepalived(Path file) throws IOException {
        String text = ForeignConf.withStubs(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
        Comparison onItsHost = new Comparison(directory, ForeignConf.interfaces(text));
        assumeThat(onItsHost.keepalivedRefusal(text)).isEmpty();
        assertThat(onItsHost.of(text)).as("%s", file).isEmpty();
    }

    @Test
    void readsRandomFilesLikeKeepalived() {
        for (long seed = FIRST; seed < FIRST + COUNT; seed++) {
            String text = RandomConf.text(seed);
            List<Difference> differences = comparison.of(text);
            if (!differences.isEmpty()) {
                String shorter = comparison.shrink(text, differences.getFirst().kind());
                throw new AssertionError("seed %d: this file is read in two ways: %s\n%s\n%s"
                        .formatted(seed, differences, shorter, comparison.of(shorter)));
            }
        }
    }
}
