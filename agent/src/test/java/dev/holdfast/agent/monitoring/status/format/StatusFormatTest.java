package dev.holdfast.agent.monitoring.status.format;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.api.commands.ControlCommands;
import dev.holdfast.agent.monitoring.history.Description;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.status.GoldenFile;
import dev.holdfast.agent.monitoring.status.SampleReports;
import dev.holdfast.agent.runtime.text.JsonCodec;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Freezes the JSON of the status commands with {@link GoldenFile}s. Users' scripts parse this output, and agents of
 * different versions exchange it during a rolling upgrade, so renaming a Java component must not change it.
 */
class StatusFormatTest {
    static Stream<Arguments> samples() {
        return Stream.of(
                Arguments.of("status.json", SampleReports.fullHost()),
                Arguments.of("status-all.json", SampleReports.cluster()),
                Arguments.of("history.json", historyWithEveryKindOfEvent()));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("samples")
    void writesAndReadsTheFrozenFormat(String fileName, Record sample) throws IOException {
        GoldenFile golden = new GoldenFile(fileName);

        golden.assertMatches(JsonCodec.writeIndented(sample) + "\n");
        assertThat(JsonCodec.read(golden.read(), sample.getClass())).isEqualTo(sample);
    }

    private static ControlCommands.HistoryResponse historyWithEveryKindOfEvent() {
        List<Event> events = Stream.of(Event.Kind.values())
                .map(kind -> new Event(
                        SampleReports.TIME,
                        kind,
                        "host/cube02",
                        "cube01",
                        Description.of("cube02", "A title").and("A detail.")))
                .toList();
        return new ControlCommands.HistoryResponse(events, List.of(SampleReports.problem()));
    }
}
