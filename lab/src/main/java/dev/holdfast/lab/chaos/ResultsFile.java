package dev.holdfast.lab.chaos;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Stream;

/** A file with one tab-separated line for each finished episode: its seed, verdict, Docker version and detail. */
record ResultsFile(Path path) {

    /**
     * Returns the verdicts by seed.
     *
     * @throws IllegalArgumentException if a line is malformed
     */
    Map<Long, Verdict.Kind> read() {
        Map<Long, Verdict.Kind> verdicts = new HashMap<>();
        try {
            if (Files.exists(path)) {
                for (String line : Files.readAllLines(path)) {
                    Verdict.Kind kind = Stream.of(Verdict.Kind.values())
                            .filter(each -> line.matches("\\d+\t" + each + "\t.*"))
                            .findFirst()
                            .orElseThrow(() -> new IllegalArgumentException(path + " has a malformed line: " + line));
                    verdicts.put(Long.parseLong(line.substring(0, line.indexOf('\t'))), kind);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return verdicts;
    }

    void append(long seed, Verdict verdict, String dockerVersion) {
        String line = seed + "\t" + verdict.kind() + "\t" + dockerVersion + "\t" + verdict.detail() + "\n";
        try {
            Files.createDirectories(path.toAbsolutePath().getParent());
            Files.writeString(path, line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
