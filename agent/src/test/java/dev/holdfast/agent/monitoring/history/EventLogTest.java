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

    private final Map<String, Duration> clockErrors = new HashMap<>();
    private Timestamp now = new Timestamp(0, NOON);

    private EventLog newLog(String host) {
        return new EventLog(
                host, () -> new Timestamp(now.nanos(), now.wall().plus(clockErrors.getOrDefault(host, Duration.ZERO))));
    }

    private static List<LocalEvent> oneEvent(LocalEvent.Phase phase, String text) {
        return List.of(new LocalEvent(phase, Event.Kind.ERROR, "x", text, Duration.ZERO));
    }

    private static void sync(EventLog initiator, EventLog other) {
        assertThat(initiator.syncWith(message -> Optional.of(other.handleSync(message))))
                .isTrue();
    }

    @Test
    void attributesEventToExactlyOneHostInAnyInterleaving() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            Map<String, EventLog> hosts = new TreeMap<>();
            for (String host : List.of("a", "b", "c")) {
                clockErrors.put(host, Duration.ofDays(random.nextInt(-1, 2)));
                hosts.put(host, newLog(host));
            }
            for (LocalEvent.Phase phase : List.of(LocalEvent.Phase.START, LocalEvent.Phase.END)) {
                List<Event> attributed = new ArrayList<>();
                List<Deque<Runnable>> stepsByHost = new ArrayList<>();
                hosts.keySet().forEach(host -> stepsByHost.add(writeSyncAndCollect(host, hosts, phase, attributed)));
                while (!stepsByHost.isEmpty()) {
                    stepsByHost.get(random.nextInt(stepsByHost.size())).remove().run();
                    stepsByHost.removeIf(Deque::isEmpty);
                    now = now.plus(Duration.ofMillis(random.nextInt(2)));
                }
                assertThat(attributed).as("seed " + seed).hasSize(1);
            }
        }
    }

    /** Returns one host's steps: write the event, sync with every host, and collect the event if it is attributed here. */
    private static Deque<Runnable> writeSyncAndCollect(
            String host, Map<String, EventLog> hosts, LocalEvent.Phase phase, List<Event> attributed) {
        EventLog log = hosts.get(host);
        List<LogEntry> written = new ArrayList<>();
        Deque<Runnable> steps = new ArrayDeque<>();
        steps.add(() -> written.addAll(log.write(host, oneEvent(phase, "x"))));
        hosts.values().forEach(other -> steps.add(() -> sync(log, other)));
        steps.add(() -> log.timeline().itemsAfter(Long.MIN_VALUE).stream()
                .filter(item -> written.contains(item.source()))
                .forEach(item -> attributed.add(item.event())));
        return steps;
    }

    @ParameterizedTest
    @ValueSource(ints = {-20_000, -1, 400})
    void keepsOrderWithWrongClockAndCorrectsTimesOnceItIsSet(int days) {
        clockErrors.put("skewed", Duration.ofDays(days));
        EventLog a = newLog("a");
        EventLog skewed = newLog("skewed");
        sync(skewed, a);
        skewed.write("skewed", oneEvent(LocalEvent.Phase.START, "down"));
        now = now.plus(Duration.ofSeconds(10));
        a.write("a", oneEvent(LocalEvent.Phase.START, "down"));
        now = now.plus(Duration.ofSeconds(10));
        skewed.write("skewed", oneEvent(LocalEvent.Phase.END, "up"));
        now = now.plus(Duration.ofSeconds(10));
        a.write("a", oneEvent(LocalEvent.Phase.END, "up"));
        sync(skewed, a);
        assertThat(texts(a.timeline())).isEqualTo("down; up");

        clockErrors.clear();
        skewed.write("skewed", List.of());
        sync(skewed, a);
        assertThat(texts(a.timeline())).isEqualTo("down; up, after 30 s");
        assertThat(a.timeline().events().getFirst().at()).isEqualTo(NOON);
        assertThat(skewed.write("skewed", List.of())).isEmpty();
    }

    @Test
    void convergesWhenFullAndEvictsEntriesOfFlappingHostFirst() {
        List<LocalEvent> flood = Collections.nCopies(
                2_000, oneEvent(LocalEvent.Phase.ONE_OFF, "flap").getFirst());
        EventLog a = newLog("a");
        a.write("a", oneEvent(LocalEvent.Phase.ONE_OFF, "force"));
        for (String host : List.of("b", "c", "d", "e")) {
            assertThat(texts(a.timeline())).startsWith("force");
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
                "x",
                "x",
                1,
                Instant.MAX,
                Duration.ZERO,
                oneEvent(LocalEvent.Phase.ONE_OFF, "lie").getFirst());
        assertThat(a.syncWith(_ -> Optional.of(
                        new EventLog.SyncMessage(Long.MAX_VALUE, Map.of(), Collections.nCopies(99, invalidEntry)))))
                .isFalse();
        a.write("a", oneEvent(LocalEvent.Phase.ONE_OFF, "one"));
        a.write("a", oneEvent(LocalEvent.Phase.ONE_OFF, "two"));
        assertThat(texts(a.timeline())).isEqualTo("one; two");
    }

    @Test
    void boundsTheFileAndRecoversFromFailedWritesAndPartialLines(@TempDir Path folder) throws IOException {
        // A directory in place of the file makes the first save fail.
        Path path = Files.createDirectory(folder.resolve(EventLogFile.NAME));
        EventLogFile file = new EventLogFile(folder);
        EventLog a = newLog("a");
        a.write("a", oneEvent(LocalEvent.Phase.ONE_OFF, "one"));
        file.save(a.timeline().entries());
        Files.delete(path);
        file.save(a.timeline().entries());
        Files.writeString(path, "null\n{}\n{\"host\":\"a", StandardOpenOption.APPEND);
        a.write("a", oneEvent(LocalEvent.Phase.ONE_OFF, "two"));
        file.save(a.timeline().entries());
        assertThat(new EventLogFile(folder).load())
                .hasSize(2)
                .isEqualTo(a.timeline().entries());

        for (int i = 0; i < 8; i++) {
            a.write(
                    "a",
                    Collections.nCopies(
                            EventLog.MAX_ENTRIES_PER_HOST,
                            oneEvent(LocalEvent.Phase.ONE_OFF, "flap").getFirst()));
            file.save(a.timeline().entries());
        }
        assertThat(Files.readAllLines(path).size()).isLessThanOrEqualTo(2 * EventLog.MAX_ENTRIES);
    }

    private static String texts(Timeline timeline) {
        return timeline.events().stream().map(Event::text).collect(Collectors.joining("; "));
    }
}
