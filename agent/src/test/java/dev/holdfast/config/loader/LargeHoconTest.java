package dev.holdfast.config.loader;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.sun.management.ThreadMXBean;
import dev.holdfast.config.report.ConfigException;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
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

/** Checks that pathological HOCON files of up to the maximum size are rejected within a CPU time limit. */
@Timeout(120)
class LargeHoconTest {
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

    static Stream<Arguments> pathologicalTexts() {
        return Stream.of(
                arguments(
                        "unknown keys",
                        "holdfast {\n"
                                + IntStream.range(0, 20_000)
                                        .mapToObj("k%d=1\n"::formatted)
                                        .collect(Collectors.joining())
                                + "}"),
                arguments("objects inside each other", fillToMaxSize("", "a{")),
                arguments("lists inside each other", fillToMaxSize("holdfast=", "[")),
                arguments(
                        "many addresses",
                        fillToMaxSize("holdfast.vrrp.instances.a.addresses=[", "10.0.0.1000000000,") + "a]"),
                arguments(
                        "many scripts",
                        "holdfast.vrrp.scripts {\n"
                                + IntStream.range(0, 20_000)
                                        .mapToObj("s%d{}\n"::formatted)
                                        .collect(Collectors.joining())
                                + "}"),
                arguments("one long word", fillToMaxSize("holdfast.node=", "a")));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("pathologicalTexts")
    void rejectsLargeHoconInTime(String name, String text) {
        HoconLoader loader = new HoconLoader(Map.of(), () -> "a");
        assertThat(loadWithinLimit(() -> loader.load("h.conf", text))).isPresent();
    }

    /** Each file includes all later ones, so the number of reads would grow exponentially without a limit. */
    @Test
    void rejectsExponentialIncludesInTime(@TempDir Path directory) throws IOException {
        int fileCount = 40;
        for (int file = 0; file < fileCount; file++) {
            String includes = IntStream.range(file + 1, fileCount)
                    .mapToObj("include \"%d.conf\"\n"::formatted)
                    .collect(Collectors.joining());
            Files.writeString(directory.resolve(file + ".conf"), includes);
        }
        Path first = directory.resolve("0.conf");
        HoconLoader loader = new HoconLoader(Map.of(), () -> "a");

        assertThat(loadWithinLimit(() -> loader.load(first, ConfigFileReader.read(first))))
                .hasValueSatisfying(error -> assertThat(error).hasMessageContaining("at most 16 nested files"));
    }
}
