package dev.holdfast.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class OptionsTest {
    @Test
    void defaultsToFullRunOfAllBenchmarks() {
        Options options = Options.parse(List.of("vrrp"));
        assertThat(options).isEqualTo(new Options(Suite.VRRP, false, Optional.empty(), List.of()));
        assertThat(Suite.VRRP.benchmarks()).allMatch(options::wants);
    }

    @Test
    void parsesAllOptions() {
        Options options =
                Options.parse(List.of("vrrp", "--json", "out.json", "--only", "memory-1,handover", "--quick"));
        assertThat(options)
                .isEqualTo(new Options(
                        Suite.VRRP, true, Optional.of(Path.of("out.json")), List.of("memory-1", "handover")));
        assertThat(Suite.VRRP.benchmarks().stream().filter(options::wants).map(Benchmark::key))
                .containsExactly("handover", "memory-1");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "swarm | the first argument must be vrrp, address, heal or scale",
                "vrrp --fast | unknown option: --fast",
                "vrrp --json | --json requires a value",
                "heal --only memory-1 | bench heal has no benchmark 'memory-1'",
                "vrrp --only memory-1,speed | bench vrrp has no benchmark 'speed'"
            })
    void explainsInvalidOptions(String line, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> Options.parse(List.of(line.split(" ", -1))))
                .withMessage(message);
    }

    @ParameterizedTest
    @EnumSource
    void benchmarksAndMetricsHaveUniqueKeys(Suite suite) {
        assertThat(suite.benchmarks()).extracting(Benchmark::key).doesNotHaveDuplicates();
        assertThat(suite.benchmarks())
                .allSatisfy(benchmark ->
                        assertThat(benchmark.metrics()).extracting(Metric::key).doesNotHaveDuplicates());
    }
}
