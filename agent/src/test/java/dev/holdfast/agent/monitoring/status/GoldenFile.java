package dev.holdfast.agent.monitoring.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A file in {@code src/test/resources/golden} that holds the expected form of an external format. After an intended
 * change of the format, run the tests with {@code -Dgolden.update=true} and review the diff.
 */
public record GoldenFile(String name) {
    private static final Path DIRECTORY = Path.of("src/test/resources/golden");

    /** Asserts that the file has the given content, after overwriting the file if an update was requested. */
    public void assertMatches(String actual) throws IOException {
        if (Boolean.getBoolean("golden.update")) {
            Files.writeString(Files.createDirectories(DIRECTORY).resolve(name), actual);
        }
        assertThat(actual)
                .as("%s (if the change is intended, run with -Dgolden.update=true)", name)
                .isEqualTo(read());
    }

    public String read() throws IOException {
        return Files.readString(DIRECTORY.resolve(name));
    }
}
