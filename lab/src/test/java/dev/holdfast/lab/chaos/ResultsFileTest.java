package dev.holdfast.lab.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.chaos.Verdict.Kind;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ResultsFileTest {

    @Test
    void keepsOneLineForEachEpisode(@TempDir Path directory) {
        ResultsFile file = new ResultsFile(directory.resolve("release/chaos.tsv"));
        assertThat(file.read()).isEmpty();

        file.append(7, new Verdict(Kind.PASSED, ""), "26.1.5");
        file.append(8, new Verdict(Kind.KNOWN_DOCKER_FAULT, KnownFault.LEAKED_PORT.toString()), "26.1.5");
        file.append(9, Verdict.failed(List.of(new Violation.Other("a\n\tb"), new Violation.Other("c"))), "29.7.2");

        assertThat(file.path()).hasContent("""
                7\tpassed\t26.1.5\t
                8\tknown-docker-fault\t26.1.5\tleaked-port
                9\tfailed\t29.7.2\ta b; c
                """);
        assertThat(file.read()).isEqualTo(Map.of(7L, Kind.PASSED, 8L, Kind.KNOWN_DOCKER_FAULT, 9L, Kind.FAILED));
    }
}
