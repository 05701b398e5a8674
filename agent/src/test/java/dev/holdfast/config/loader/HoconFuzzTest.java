package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.MethodSource;

/** Fuzzes the HOCON loader with Jazzer. Any input must either load or be rejected with errors that name the file. */
@Tag("fuzz")
@Timeout(60)
class HoconFuzzTest {
    private static final HoconLoader LOADER = new HoconLoader(Map.of(), () -> "this-host");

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

    static Stream<byte[]> seedCorpus() throws IOException {
        return Stream.concat(
                readSamples("src/test/resources/config", ".conf"),
                readSamples("src/test/resources/keepalived/golden", ".hocon"));
    }

    @MethodSource("seedCorpus")
    @FuzzTest
    void loadsOrRejectsAnyInput(byte[] bytes) {
        String text = ConfigFileReader.decode(bytes);
        try {
            LoadedConfig loaded = LOADER.load("h.conf", text);
            assertThat(loaded.warnings())
                    .allSatisfy(warning -> assertThat(warning.position().file()).isEqualTo("h.conf"));
        } catch (ConfigException e) {
            assertFaultsNameFile(e, "h.conf");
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
}
