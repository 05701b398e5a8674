package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.host.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Compares state files with the checked-in copies in {@code src/test/resources/golden}. The JSON keys are Java
 * names, so a careless rename would make an upgraded agent unable to read the files of its predecessor.
 *
 * <p>After an intended change, run the tests with {@code -Dgolden.update=true} and review the difference. Note that a
 * missing key makes a state file invalid, so a new component must be {@code Optional}.
 */
public final class GoldenFiles {
    private static final Path DIRECTORY = Path.of("src/test/resources/golden");

    private GoldenFiles() {}

    /** Returns the golden files as a state directory, for reading them with the production code. */
    public static StateDirectory stateDirectory() {
        return StateDirectory.in(DIRECTORY);
    }

    /** Verifies a fully populated sample of the type, and the constants of all enums that it contains. */
    public static void assertFormatUnchanged(String file, Class<?> type) throws IOException {
        SampleFactory samples = new SampleFactory();
        assertSavesAndLoads(file, samples.create(type));
        assertEnumsUnchanged(file, samples);
    }

    /** Verifies that saving the value produces the golden file, and that loading the golden file produces the value. */
    public static void assertSavesAndLoads(String file, Object value) throws IOException {
        InMemoryStateDirectory written = new InMemoryStateDirectory();
        written.save(file, value);
        assertMatches(file, written.readText(file));
        assertThat(stateDirectory().load(file, value.getClass())).get().isEqualTo(value);
    }

    /** Verifies the JSON form of all constants of the samples' enums, since a sample contains only one constant. */
    public static void assertEnumsUnchanged(String file, SampleFactory samples) throws IOException {
        StringBuilder lines = new StringBuilder();
        for (Class<?> type : samples.usedTypes()) {
            if (type.isEnum()) {
                String constants = StateDirectory.JSON.writeValueAsString(type.getEnumConstants());
                lines.append("%s %s%n".formatted(type.getSimpleName(), constants));
            }
        }
        if (!lines.isEmpty()) {
            assertMatches(file + ".enums", lines.toString());
        }
    }

    public static void assertMatches(String file, String actual) throws IOException {
        Path golden = DIRECTORY.resolve(file);
        if (Boolean.getBoolean("golden.update")) {
            Files.createDirectories(DIRECTORY);
            Files.writeString(golden, actual);
        }
        assertThat(actual)
                .as("%s (regenerate with -Dgolden.update=true)", golden)
                .isEqualTo(Files.readString(golden));
    }
}
