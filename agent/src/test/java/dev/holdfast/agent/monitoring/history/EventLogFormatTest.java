package dev.holdfast.agent.monitoring.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.GoldenFile;
import dev.holdfast.agent.runtime.text.JsonCodec;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Freezes the event log's file and its synchronization message with {@link GoldenFile}s, because an upgraded agent
 * must read both as an older agent has written them.
 */
class EventLogFormatTest {
    private static final Instant TIME = Instant.parse("2026-03-01T12:00:00Z");

    @Test
    void writesAndReadsTheFrozenFile(@TempDir Path stateDir) throws IOException {
        GoldenFile golden = new GoldenFile("history.jsonl");

        new EventLogFile(stateDir).save(sampleEntries());

        golden.assertMatches(Files.readString(stateDir.resolve("history.jsonl")));
        assertThat(new EventLogFile(stateDir).load()).isEqualTo(sampleEntries());
    }

    @Test
    void writesAndReadsTheFrozenSyncMessage() throws IOException {
        GoldenFile golden = new GoldenFile("history-sync.json");
        LogEntry entry = sampleEntries().getFirst();
        var message = new EventLog.SyncMessage(
                TIME.toEpochMilli(), Map.of(entry.runId(), entry.logicalTime()), List.of(entry));

        golden.assertMatches(JsonCodec.writeIndented(message) + "\n");
        assertThat(JsonCodec.read(golden.read(), EventLog.SyncMessage.class)).isEqualTo(message);
    }

    @Test
    void passesOnAFindingOfALaterVersionUnchanged() throws IOException {
        LocalEvent event =
                startOf(new RecordedFinding("disk-on-fire", "sda", Map.of("degrees", 451L), Optional.empty(), false));

        assertThat(JsonCodec.read(JsonCodec.write(event), LocalEvent.class)).isEqualTo(event);
        assertThat(event.describe().map(Description::text))
                .hasValue("Another version of Holdfast reported disk-on-fire for sda.");
    }

    @Test
    void dropsTheLongestValuesOfAnOversizedFinding() {
        Finding finding = Finding.of(FindingCode.SERVICE_UNREACHABLE, "web")
                .with("hosts", List.of("cube01"))
                .with("checks", "x".repeat(100_000));

        assertThat(RecordedFinding.of(finding).toFinding().text()).isEqualTo("Connections to web fail on cube01.");
    }

    private static LocalEvent startOf(RecordedFinding finding) {
        return new LocalEvent(
                LocalEvent.Phase.START,
                Event.Kind.ERROR,
                finding.code() + "/" + finding.subject(),
                /* description= */ Optional.empty(),
                Optional.of(finding),
                /* age= */ Duration.ZERO,
                /* clientWait= */ Duration.ZERO,
                /* receipt= */ Optional.empty());
    }

    /** Returns an entry for each phase, one with a finding, and one with a delivery receipt. */
    private static List<LogEntry> sampleEntries() {
        List<LogEntry> entries = new ArrayList<>();
        Duration age = Duration.ofSeconds(1);
        Duration clientWait = Duration.ofMillis(3_600);
        for (LocalEvent.Phase phase : LocalEvent.Phase.values()) {
            append(
                    entries,
                    new LocalEvent(
                            phase,
                            Event.Kind.VIP_MOVED,
                            "address/10.0.0.70",
                            Optional.of(Description.of("10.0.0.70", "A title")
                                    .and("A detail.")
                                    .and("A remedy.")),
                            age,
                            clientWait,
                            Optional.empty()));
        }
        Finding finding = Finding.of(FindingCode.SERVICE_DEGRADED, "web")
                .with("checks", List.of("web runs 0 of 2 tasks"))
                .with("stranded", true)
                .withOutage(true)
                .asLocal("cube01");
        append(entries, startOf(RecordedFinding.of(finding)));
        var receipt = new DeliveryReceipt(
                List.of(new DeliveryReceipt.Alert(
                        "host-unreachable/cube02", "cube02 is down", "host-unreachable", Optional.empty(), "cube01")),
                List.of("service-degraded/web"),
                List.of(DeliveryReceipt.id("force/1")));
        append(entries, LocalEvent.delivered("alerts.url", receipt));
        return entries;
    }

    @ParameterizedTest
    @ValueSource(strings = {"1.0.0-rc.1", "0.9.0"})
    void readsTheHistoryOfAnEarlierRelease(String release) throws IOException {
        Path directory = Path.of("src/test/resources/state", release);
        List<LogEntry> entries = new EventLogFile(directory).load();

        assertThat(entries).hasSameSizeAs(Files.readAllLines(directory.resolve(EventLogFile.NAME)));
        assertThat(AlertHistory.of(Timeline.of(entries), "alerts.url", TIME.toEpochMilli())
                        .open())
                .anyMatch(alert -> alert.key().endsWith("/broken"));
        assertThat(Receipts.findOpenAlerts(entries))
                .anyMatch(alert -> alert.finding().subject().equals("broken"));
    }

    @Test
    void readsTheEndOfAnOversizedFileAndCompactsIt(@TempDir Path directory) throws IOException {
        Path path = directory.resolve(EventLogFile.NAME);
        Files.writeString(path, ("x".repeat(9_999) + "\n").repeat(1_000));
        List<LogEntry> entries = new ArrayList<>();
        append(entries, LocalEvent.agentStopped("cube01"));
        new EventLogFile(directory).save(entries);

        EventLogFile file = new EventLogFile(directory);
        assertThat(file.load()).isEqualTo(entries);
        file.save(entries);

        assertThat(Files.readAllLines(path)).hasSize(1);
    }

    @Test
    void doesNotResolveAnAlertThatOnlyAnotherVersionKnows() {
        var alert = new DeliveryReceipt.Alert("changes-discarded/swarm", "Discarded", "x", Optional.empty(), "cube01");
        List<LogEntry> entries = new ArrayList<>();
        append(entries, LocalEvent.delivered("alerts.url", new DeliveryReceipt(List.of(alert), List.of(), List.of())));

        assertThat(AlertHistory.of(Timeline.of(entries), "alerts.url", TIME.toEpochMilli())
                        .open())
                .isEmpty();
    }

    private static void append(List<LogEntry> entries, LocalEvent event) {
        long logicalTime = TIME.toEpochMilli() + entries.size();
        entries.add(new LogEntry("cube01", "5eed", logicalTime, TIME, /* clockStep= */ Duration.ofSeconds(5), event));
    }
}
