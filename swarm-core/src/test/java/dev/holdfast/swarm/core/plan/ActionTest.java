package dev.holdfast.swarm.core.plan;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ActionTest {

    @Test
    void theDocumentsHaveTheSameTable() throws IOException {
        assertThat(Files.readAllLines(Path.of("../docs/actions.md")).stream()
                        .filter(line -> line.startsWith("| `"))
                        .map(line -> line.replaceFirst("` \\|[^|]+", "` ")))
                .containsExactlyElementsOf(
                        Stream.of(Action.values()).map(ActionTest::row).toList());
    }

    private static String row(Action action) {
        String risks = action.risks().stream().map(Action.Risk::label).collect(Collectors.joining(", "));
        return "| `%s` | %s | %d | %s | %s |"
                .formatted(
                        action.label(),
                        action.scope().label(),
                        action.limit().perHour(),
                        risks.isEmpty() ? "none" : risks,
                        action.step() == Action.Step.FINISHES ? "yes" : "no");
    }
}
