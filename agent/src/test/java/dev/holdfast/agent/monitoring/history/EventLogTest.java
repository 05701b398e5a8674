package dev.holdfast.agent.monitoring.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.core.time.Moment;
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
    private Moment now = new Moment(0, NOON);

    private EventLog newLog(String host) {
        return new EventLog(
                host, () -> new Moment(now.nanos(), now.wall().plus(clockErrors.getOrDefault(host, Duration.ZERO))));
    }

    private static List<Fact> oneEvent(Fact.Step phase, String text) {
        return List.of(new Fact(phase, Event.Kind.ERROR, "x", text, Duration.ZERO));
    }

    private static void sync(EventLog initiator, EventLog other) {
        assertThat(initiator.exchange(message -> Optional.of(other.answer(message))))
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
            for (Fact.Step phase : List.of(Fact.Step.BEGINS, Fact.Step.ENDS)) {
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
            String host, Map<String, EventLog> hosts, Fact.Step phase, List<Event> attributed) {
        EventLog log = hosts.get(host);
        List<Note> written = new ArrayList<>();
        Deque<Runnable> steps = new ArrayDeque<>();
        steps.add(() -> written.addAll(log.write(host, oneEvent(phase, "x"))));
        hosts.values().forEach(other -> steps.add(() -> sync(log, other)));
        steps.add(() -> log.timeline().entriesAfter(Long.MIN_VALUE).stream()
                .filter(item -> written.contains(item.note()))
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
        skewed.write("skewed", oneEvent(Fact.Step.BEGINS, "down"));
        now = now.plus(Duration.ofSeconds(10));
        a.write("a", oneEvent(Fact.Step.BEGINS, "down"));
        now = now.plus(Duration.ofSeconds(10));
        skewed.write("skewed", oneEvent(Fact.Step.ENDS, "up"));
        now = now.plus(Duration.ofSeconds(10));
        a.write("a", oneEvent(Fact.Step.ENDS, "up"));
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
        List<Fact> flood =
                Collections.nCopies(2_000, oneEvent(Fact.Step.HAPPENS, "flap").getFirst());
        EventLog a = newLog("a");
        a.write("a", oneEvent(Fact.Step.HAPPENS, "force"));
        for (String host : List.of("b", "c", "d", "e")) {
            assertThat(texts(a.timeline())).startsWith("force");
            EventLog other = newLog(host);
            other.write(host, flood);
            sync(other, a);
            assertThat(other.timeline().notes()).isEqualTo(a.timeline().notes());
        }
        assertThat(a.timeline().notes()).hasSize(EventLog.MAX_NOTES);
    }

    @Test
    void survivesPeerThatSendsExtremeValuesForever() {
        EventLog a = newLog("a");
        Note invalidEntry = new Note(
                "x",
                "x",
                1,
                Instant.MAX,
                Duration.ZERO,
                oneEvent(Fact.Step.HAPPENS, "lie").getFirst());
        assertThat(a.exchange(_ -> Optional.of(
                        new EventLog.Letter(Long.MAX_VALUE, Map.of(), Collections.nCopies(99, invalidEntry)))))
                .isFalse();
        a.write("a", oneEvent(Fact.Step.HAPPENS, "one"));
        a.write("a", oneEvent(Fact.Step.HAPPENS, "two"));
        assertThat(texts(a.timeline())).isEqualTo("one; two");
    }

    @Test
    void boundsTheFileAndRecoversFromFailedWritesAndPartialLines(@TempDir Path folder) throws IOException {
        // A directory in place of the file makes the first save fail.
        Path path = Files.createDirectory(folder.resolve(NoteFile.NAME));
        NoteFile file = new NoteFile(folder);
        EventLog a = newLog("a");
        a.write("a", oneEvent(Fact.Step.HAPPENS, "one"));
        file.save(a.timeline().notes());
        Files.delete(path);
        file.save(a.timeline().notes());
        Files.writeString(path, "null\n{}\n{\"host\":\"a", StandardOpenOption.APPEND);
        a.write("a", oneEvent(Fact.Step.HAPPENS, "two"));
        file.save(a.timeline().notes());
        assertThat(new NoteFile(folder).load())
                .hasSize(2)
                .isEqualTo(a.timeline().notes());

        for (int i = 0; i < 8; i++) {
            a.write(
                    "a",
                    Collections.nCopies(
                            EventLog.MAX_PER_HOST,
                            oneEvent(Fact.Step.HAPPENS, "flap").getFirst()));
            file.save(a.timeline().notes());
        }
        assertThat(Files.readAllLines(path).size()).isLessThanOrEqualTo(2 * EventLog.MAX_NOTES);
    }

    private static String texts(Timeline timeline) {
        return timeline.events().stream().map(Event::text).collect(Collectors.joining("; "));
    }
}
