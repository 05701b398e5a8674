package dev.holdfast.agent.monitoring.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.time.Timestamp;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the replication, ordering, limits and persistence of event logs, on a virtual clock that can be wrong
 * per host.
 */
class EventLogTest {
    private static final Instant NOON = Instant.parse("2026-03-01T12:00:00Z");

    /** How far each host's wall clock is off. A host without an entry has the right time. */
    private final Map<String, Duration> clockErrors = new HashMap<>();

    private Timestamp now = new Timestamp(0, NOON);

    private EventLog newLog(String host) {
        return new EventLog(
                host, () -> new Timestamp(now.nanos(), now.wall().plus(clockErrors.getOrDefault(host, Duration.ZERO))));
    }

    /** Returns the start or the end of a problem. All events of these tests have the same key. */
    private static List<LocalEvent> oneEvent(LocalEvent.Phase phase, String text) {
        return List.of(new LocalEvent(
                phase, Event.Kind.ERROR, "problem", Description.of("a", text), /* age= */ Duration.ZERO));
    }

    private static List<LocalEvent> hostReturned() {
        return List.of(new LocalEvent(
                LocalEvent.Phase.END, Event.Kind.HOST_BACK, "problem", Description.of("a", "up"), Duration.ZERO));
    }

    private static LocalEvent oneOff(String text) {
        return oneEvent(LocalEvent.Phase.ONE_OFF, text).getFirst();
    }

    private static void sync(EventLog initiator, EventLog other) {
        assertThat(initiator.syncWith(message -> Optional.of(other.handleSync(message))))
                .isTrue();
    }

    /**
     * Three hosts record the same problem at about the same time. Whatever the order of their steps, exactly one of them
     * must find, after synchronizing, that the history shows its own entry. The same holds for the end of the problem.
     */
    @Test
    void showsEntryOfExactlyOneHostInAnyInterleaving() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            Map<String, EventLog> logs = newLogsWithClocksUpToADayOff(random);
            for (LocalEvent.Phase phase : List.of(LocalEvent.Phase.START, LocalEvent.Phase.END)) {
                List<Event> ownEventsShown = new ArrayList<>();
                List<Deque<Runnable>> stepsByHost = new ArrayList<>();
                logs.keySet().forEach(host -> stepsByHost.add(stepsOf(host, logs, phase, ownEventsShown)));

                runInterleaved(stepsByHost, random);

                assertThat(ownEventsShown).as("seed " + seed).hasSize(1);
            }
        }
    }

    private Map<String, EventLog> newLogsWithClocksUpToADayOff(Random random) {
        Map<String, EventLog> logs = new TreeMap<>();
        for (String host : List.of("a", "b", "c")) {
            clockErrors.put(host, Duration.ofDays(random.nextInt(-1, 2)));
            logs.put(host, newLog(host));
        }
        return logs;
    }

    /** Runs the next step of a random host until none is left. A step takes 0 or 1 ms, so that timestamps can tie. */
    private void runInterleaved(List<Deque<Runnable>> stepsByHost, Random random) {
        while (!stepsByHost.isEmpty()) {
            Deque<Runnable> steps = stepsByHost.get(random.nextInt(stepsByHost.size()));
            steps.remove().run();
            stepsByHost.removeIf(Deque::isEmpty);
            now = now.plus(Duration.ofMillis(random.nextInt(2)));
        }
    }

    /** Returns one host's steps: write an entry, sync with every host, and collect the event if that entry is shown. */
    private static Deque<Runnable> stepsOf(
            String host, Map<String, EventLog> logs, LocalEvent.Phase phase, List<Event> ownEventsShown) {
        EventLog log = logs.get(host);
        List<LogEntry> written = new ArrayList<>();
        Deque<Runnable> steps = new ArrayDeque<>();
        steps.add(() -> written.addAll(log.write(host, oneEvent(phase, "text"))));
        logs.values().forEach(other -> steps.add(() -> sync(log, other)));
        steps.add(() -> log.timeline().itemsAfter(Long.MIN_VALUE).stream()
                .filter(item -> written.contains(item.source()))
                .forEach(item -> ownEventsShown.add(item.event())));
        return steps;
    }

    @ParameterizedTest(name = "clock is off by {0} days")
    @ValueSource(ints = {-20_000, -1, 400})
    void keepsOrderWithWrongClockAndCorrectsTimesOnceItIsSet(int days) {
        clockErrors.put("skewed", Duration.ofDays(days));
        EventLog a = newLog("a");
        EventLog skewed = newLog("skewed");
        sync(skewed, a);
        // The history takes the start from the first host (skewed), and the end, 20 s later, from the other (a).
        skewed.write("skewed", oneEvent(LocalEvent.Phase.START, "down"));
        now = now.plus(Duration.ofSeconds(10));
        a.write("a", oneEvent(LocalEvent.Phase.START, "down"));
        now = now.plus(Duration.ofSeconds(10));
        a.write("a", hostReturned());
        now = now.plus(Duration.ofSeconds(10));
        skewed.write("skewed", hostReturned());
        sync(skewed, a);
        // No duration is shown, because the two wall clocks disagree.
        assertThat(texts(a.timeline())).isEqualTo("down.; up.");

        // NTP sets the clock. The next write records that step, even without any events.
        clockErrors.clear();
        skewed.write("skewed", List.of());
        sync(skewed, a);
        assertThat(texts(a.timeline())).isEqualTo("down.; up after 20 s.");
        assertThat(a.timeline().events().getFirst().at()).isEqualTo(NOON);
        assertThat(skewed.write("skewed", List.of()))
                .as("the step is recorded only once")
                .isEmpty();
    }

    @Test
    void convergesWhenFullAndEvictsEntriesOfFlappingHostFirst() {
        List<LocalEvent> flood = Collections.nCopies(2 * EventLog.MAX_ENTRIES, oneOff("flap"));
        EventLog a = newLog("a");
        a.write("a", List.of(oneOff("oldest")));

        // Each flood is cut to MAX_ENTRIES_PER_HOST (300), so only the fourth exceeds MAX_ENTRIES (1,000).
        for (String host : List.of("b", "c", "d", "e")) {
            assertThat(texts(a.timeline())).startsWith("oldest");
            EventLog other = newLog(host);
            other.write(host, flood);
            sync(other, a);
            assertThat(other.timeline().entries()).isEqualTo(a.timeline().entries());
        }
        assertThat(a.timeline().entries()).hasSize(EventLog.MAX_ENTRIES);
    }

    @Test
    void survivesPeerThatSendsExtremeValuesForever() {
        EventLog a = newLog("a");
        LogEntry invalidEntry = new LogEntry(
                "peer",
                "run",
                /* logicalTime= */ 1,
                /* writtenAt= */ Instant.MAX,
                /* clockStep= */ Duration.ZERO,
                oneOff("invalid"));
        // A full reply means that more entries follow, so this peer never lets the synchronization finish.
        var endlessReply = new EventLog.SyncMessage(
                /* clock= */ Long.MAX_VALUE,
                /* latestByRun= */ Map.of(),
                Collections.nCopies(2 * EventLog.MAX_ENTRIES_PER_MESSAGE, invalidEntry));

        boolean completed = a.syncWith(_ -> Optional.of(endlessReply));
        a.write("a", List.of(oneOff("one")));
        a.write("a", List.of(oneOff("two")));

        assertThat(completed).isFalse();
        assertThat(texts(a.timeline())).isEqualTo("one.; two.");
    }

    @Test
    void savesEntriesOfFailedWriteNextTime(@TempDir Path tempDir) throws IOException {
        EventLogFile file = new EventLogFile(tempDir);
        EventLog a = newLog("a");
        a.write("a", List.of(oneOff("one")));
        // A directory in place of the file makes the first save fail.
        Path obstacle = Files.createDirectory(tempDir.resolve(EventLogFile.NAME));
        file.save(a.timeline().entries());

        Files.delete(obstacle);
        file.save(a.timeline().entries());

        assertThat(new EventLogFile(tempDir).load())
                .hasSize(1)
                .isEqualTo(a.timeline().entries());
    }

    @Test
    void skipsInvalidAndPartlyWrittenLines(@TempDir Path tempDir) throws IOException {
        EventLogFile file = new EventLogFile(tempDir);
        EventLog a = newLog("a");
        a.write("a", List.of(oneOff("one")));
        file.save(a.timeline().entries());

        Files.writeString(tempDir.resolve(EventLogFile.NAME), "null\n{}\n{\"host\":\"a", StandardOpenOption.APPEND);
        a.write("a", List.of(oneOff("two")));
        file.save(a.timeline().entries());

        assertThat(new EventLogFile(tempDir).load())
                .hasSize(2)
                .isEqualTo(a.timeline().entries());
    }

    @Test
    void compactsFileAtTwiceTheSizeOfTheLog(@TempDir Path tempDir) throws IOException {
        int maxLines = 2 * EventLog.MAX_ENTRIES;
        List<LocalEvent> batch = Collections.nCopies(EventLog.MAX_ENTRIES_PER_HOST, oneOff("flap"));
        EventLogFile file = new EventLogFile(tempDir);
        EventLog a = newLog("a");

        for (int written = 0; written <= maxLines + batch.size(); written += batch.size()) {
            a.write("a", batch);
            file.save(a.timeline().entries());
        }

        assertThat(Files.readAllLines(tempDir.resolve(EventLogFile.NAME))).hasSizeLessThanOrEqualTo(maxLines);
    }

    private static String texts(Timeline timeline) {
        return timeline.events().stream().map(Event::text).collect(Collectors.joining("; "));
    }

    /**
     * After a token rotation has locked out an attacker, forged entries from the far future must not block the history.
     */
    @ParameterizedTest
    @ValueSource(longs = {4_000_000_000_000L, 1L << 52, Long.MAX_VALUE - EventLog.MAX_ENTRIES})
    void recordsAndReplicatesAfterReceiptsFromTheFarFuture(long time) {
        EventLog victim = newLog("a");
        EventLog other = newLog("b");
        LocalEvent forged = LocalEvent.delivered("alerts.url", new DeliveryReceipt(List.of(), List.of(), List.of()));
        for (int i = 0; i < EventLog.MAX_ENTRIES; i++) {
            LogEntry entry = new LogEntry("ghost" + i % 4, "forged", time + i, NOON, Duration.ZERO, forged);
            victim.handleSync(new EventLog.SyncMessage(time, Map.of(), List.of(entry)));
        }
        var alert = new DeliveryReceipt.Alert("no-master/vip", "No MASTER", "no-master", Optional.empty(), "a");
        DeliveryReceipt real = new DeliveryReceipt(List.of(alert), List.of(), List.of());

        victim.write("a", List.of(oneOff("Later"), LocalEvent.delivered("alerts.url", real)));
        now = now.plus(Duration.ofSeconds(1));
        sync(victim, other);

        assertThat(other.timeline().events()).map(Event::text).containsExactly("Later.");
        assertThat(other.alertHistory("alerts.url").open()).containsExactly(alert);
    }
}
