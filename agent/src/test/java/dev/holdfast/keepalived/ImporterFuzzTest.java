package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.api.FuzzedDataProvider;
import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.holdfast.config.loader.ConfigFileReader;
import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fuzzes the keepalived importer with Jazzer. Any input must either load or be rejected
 * with errors that name the file, within the time limit. The sample configurations are the seed corpus.
 */
@Tag("fuzz")
@Timeout(60)
class ImporterFuzzTest {
    private static final HoconLoader LOADER = new HoconLoader(Map.of(), () -> "this-host");

    @TempDir
    private static Path directory;

    private static Stream<byte[]> readSamples(String directory, String suffix) throws IOException {
        List<byte[]> files = new ArrayList<>();
        try (Stream<Path> paths = Files.list(Path.of(directory))) {
            for (Path file :
                    paths.filter(f -> f.toString().endsWith(suffix)).sorted().toList()) {
                files.add(Files.readAllBytes(file));
            }
        }
        return files.stream();
    }

    static Stream<byte[]> keepalivedConfs() throws IOException {
        return readSamples("src/test/resources/keepalived", ".conf");
    }

    @MethodSource("keepalivedConfs")
    @FuzzTest
    void importsOrRejectsAnyInput(byte[] bytes) {
        String text = ConfigFileReader.decode(bytes);
        KeepalivedImporter.ImportResult imported;
        try {
            imported = TextImport.of("k.conf", text);
        } catch (ConfigException e) {
            assertFaultsNameFile(e, "k.conf");
            return;
        }
        assertThat(imported.warnings())
                .allSatisfy(warning -> assertThat(warning.toString()).doesNotContain("\n"));
        assertLoads(imported.hocon());
    }

    private static void assertLoads(String hocon) {
        try {
            LOADER.load("imported", hocon);
        } catch (ConfigException e) {
            throw new AssertionError("imported as:\n" + hocon, e);
        }
    }

    private static void assertFaultsNameFile(ConfigException e, String file) {
        assertThat(e.faults()).isNotEmpty();
        for (ConfigFault fault : e.faults()) {
            assertThat(fault.position().file()).isEqualTo(file);
            assertThat(fault.message()).doesNotContain("\n");
            assertThat(fault.accepted()).isNotBlank();
        }
    }

    /** Generates four files that include each other through glob patterns and define mutually recursive variables. */
    @FuzzTest
    void terminatesOnMutuallyIncludingFiles(FuzzedDataProvider data) {
        for (int file = 0; file < 4; file++) {
            write(directory.resolve(file + ".conf"), LineGenerator.lines(data));
        }
        try {
            assertLoads(KeepalivedImporter.importFile(directory.resolve("0.conf"), "a")
                    .hocon());
        } catch (ConfigException e) {
            assertThat(e.faults()).isNotEmpty();
            assertThat(e.faults())
                    .allSatisfy(fault ->
                            assertThat(Path.of(fault.position().file())).hasParent(directory));
        }
    }

    private static void write(Path file, String text) {
        try {
            Files.writeString(file, text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Generates keepalived.conf lines that are rich in includes, variables and host conditions. */
    private static final class LineGenerator {
        private static final String[] VARIABLES = {"$A", "$B", "${A}", "${B}", "${_PWD}", "${_INSTANCE}"};
        private static final String[] KEYWORDS = {
            "include",
            "includer",
            "includem",
            "includew",
            "includeb",
            "includea",
            "vrrp_instance",
            "vrrp_script",
            "priority"
        };
        private static final String[] GLOB_FRAGMENTS = {
            "*", "?", ".conf", "0", "1", "2", "3", "[0-3]", "[!0]", "{", "}", ",", "{0,1,2,3}", "{,}", "./", "\""
        };
        private static final String[] LINE_ENDINGS = {"\n", "\n", "\n", " \\\n", "\n\n", " {\n", "}\n"};

        static String lines(FuzzedDataProvider data) {
            StringBuilder text = new StringBuilder();
            int lines = data.consumeInt(0, 24);
            for (int i = 0; i < lines; i++) {
                switch (data.consumeInt(0, 5)) {
                    case 0 -> text.append(data.pickValue(KEYWORDS)).append(' ');
                    case 1 -> text.append(data.consumeBoolean() ? "$A=" : "$B=");
                    case 2 -> text.append(data.consumeBoolean() ? "@a " : "@^a ");
                    default -> {}
                }
                int words = data.consumeInt(0, 12);
                for (int word = 0; word < words; word++) {
                    text.append(data.pickValue(data.consumeBoolean() ? VARIABLES : GLOB_FRAGMENTS));
                    text.append(data.consumeBoolean() ? " " : "");
                }
                text.append(data.pickValue(LINE_ENDINGS));
            }
            return text.toString();
        }
    }
}
