package dev.holdfast.keepalived;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.sun.management.ThreadMXBean;
import dev.holdfast.config.report.ConfigException;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that pathological keepalived.conf files of up to the maximum size are handled within a CPU time limit. */
@Timeout(120)
class ImporterLimitsTest {
    private static final int MAX_FILE_SIZE = 1 << 20;
    private static final Duration CPU_TIME_LIMIT = Duration.ofSeconds(10);
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private interface LoadAction {
        void run() throws ConfigException;
    }

    /** Runs the action and returns its error, if any. The limit is on CPU time, so machine load does not affect it. */
    private static Optional<ConfigException> loadWithinLimit(LoadAction action) {
        long before = THREADS.getCurrentThreadCpuTime();
        Optional<ConfigException> error = Optional.empty();
        try {
            action.run();
        } catch (ConfigException e) {
            error = Optional.of(e);
        }
        assertThat(Duration.ofNanos(THREADS.getCurrentThreadCpuTime() - before)).isLessThan(CPU_TIME_LIMIT);
        return error;
    }

    /** Repeats {@code piece} after {@code start} until the text has the maximum file size. */
    private static String fillToMaxSize(String start, String piece) {
        return start + piece.repeat((MAX_FILE_SIZE - start.length()) / piece.length());
    }

    static Stream<Arguments> keepalivedConfs() {
        String words = " a".repeat(8_000);
        return Stream.of(
                arguments(
                        "a long variable that contains itself",
                        fillToMaxSize("$L=" + "x".repeat(16_000) + "\n$B=$B\n", "${L} $B\n")),
                arguments(
                        "lines that define themselves",
                        fillToMaxSize("$B= \\\n" + "$B \\\n".repeat(50_000) + "\n\n", "$B\n")),
                arguments("one line that never ends", fillToMaxSize("", "a \\\n")),
                arguments("braces alone", fillToMaxSize("", "{")),
                arguments("braces of one line each", fillToMaxSize("", "{}\n")),
                arguments("empty lines", fillToMaxSize("", "\n")),
                arguments("unknown keywords", "another-word\n".repeat(20_000)),
                arguments("instances of no content", fillToMaxSize("", "vrrp_instance a {\n}\n")),
                arguments("a variable with thousands of parameters", "${A" + words + "}\n${A" + words + "\n"));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("keepalivedConfs")
    void finishesLargeKeepalivedConfInTime(String name, String text) {
        loadWithinLimit(() -> TextImport.of("k.conf", text))
                .ifPresent(error -> assertThat(error.faults()).isNotEmpty());
    }

    static Stream<Arguments> includes() {
        return Stream.of(
                arguments("every file that is installed", "include /usr/*/*/*/*/*/*\n"),
                arguments("braces in braces", "include " + "{a,b}".repeat(40) + "\n"),
                arguments(
                        "thousands of alternatives",
                        fillToMaxSize("$I=" + ",".repeat(8_000) + "\n", "include {${I}}\n")),
                arguments("files that are not there", fillToMaxSize("", "include {a,b,c,d}.conf\n")));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("includes")
    void rejectsExcessiveIncludesInTime(String name, String text, @TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("k.conf"), text);
        assertThat(loadWithinLimit(() -> KeepalivedImporter.importFile(file, "a")))
                .get()
                .extracting(Throwable::getMessage)
                .asString()
                .contains("that can be expanded within a second");
    }

    @Test
    void doesNotBlockOnFifoMatchedByGlob(@TempDir Path directory) throws Exception {
        Path fifo = directory.resolve("fifo");
        assertThat(new ProcessBuilder("mkfifo", fifo.toString()).start().waitFor())
                .isZero();
        Path file = Files.writeString(directory.resolve("k.conf"), "include " + directory + "/*/*\ninclude f*\n");

        assertThat(loadWithinLimit(() -> KeepalivedImporter.importFile(file, "a")))
                .hasValueSatisfying(error -> assertThat(error).hasMessageContaining("nothing to import"));
    }

    /** Each of 40 files includes all later ones, so the number of reads would grow exponentially without a limit. */
    @Test
    void rejectsExponentialIncludesInTime(@TempDir Path directory) throws IOException {
        List<Integer> files = IntStream.range(0, 40).boxed().toList();
        for (int file : files) {
            String includes = files.stream()
                    .filter(other -> other > file)
                    .map("include %d.conf\n"::formatted)
                    .collect(Collectors.joining());
            Files.writeString(directory.resolve(file + ".conf"), includes);
        }
        assertThat(loadWithinLimit(() -> KeepalivedImporter.importFile(directory.resolve("0.conf"), "a")))
                .isPresent();
    }
}
