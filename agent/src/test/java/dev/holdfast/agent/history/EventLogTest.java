package dev.holdfast.agent.history;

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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EventLogTest {
    private static final Instant NOON = Instant.parse("2026-03-01T12:00:00Z");

    private final Map<String, Duration> wrongBy = new HashMap<>();
    private Moment now = new Moment(0, NOON);

    private EventLog log(String host) {
        return new EventLog(
                host, () -> new Moment(now.nanos(), now.wall().plus(wrongBy.getOrDefault(host, Duration.ZERO))));
    }

    private static List<Fact> fact(Fact.Step step, String text) {
        return List.of(new Fact(step, Event.Kind.ERROR, "x", text, Duration.ZERO));
    }

    private static void exchange(EventLog one, EventLog other) {
        assertThat(one.exchange(letter -> Optional.of(other.answer(letter)))).isTrue();
    }

    @Test
    void exactlyOneHostAnnouncesHoweverTheStepsInterleave() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            Map<String, EventLog> hosts = new TreeMap<>();
            for (String host : List.of("a", "b", "c")) {
                wrongBy.put(host, Duration.ofDays(random.nextInt(-1, 2)));
                hosts.put(host, log(host));
            }
            for (Fact.Step step : List.of(Fact.Step.BEGINS, Fact.Step.ENDS)) {
                List<Event> announced = new ArrayList<>();
                List<Deque<Runnable>> work = new ArrayList<>();
                hosts.forEach((host, own) -> {
                    List<Note> written = new ArrayList<>();
                    Deque<Runnable> steps = new ArrayDeque<>();
                    steps.add(() -> written.addAll(own.write(host, fact(step, "x"))));
                    hosts.values().forEach(other -> steps.add(() -> exchange(own, other)));
                    steps.add(() -> own.timeline().entriesAfter(-1).stream()
                            .filter(entry -> written.contains(entry.note()))
                            .forEach(entry -> announced.add(entry.event())));
                    work.add(steps);
                });
                while (!work.isEmpty()) {
                    work.get(random.nextInt(work.size())).remove().run();
                    work.removeIf(Deque::isEmpty);
                    now = now.plus(Duration.ofMillis(random.nextInt(2)));
                }
                assertThat(announced).as("seed " + seed).hasSize(1);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {-20_000, -1, 400})
    void aWrongClockKeepsTheOrderAndItsTimesAreMendedWhenItIsSet(int days) {
        wrongBy.put("pi", Duration.ofDays(days));
        EventLog a = log("a");
        EventLog pi = log("pi");
        exchange(pi, a);
        pi.write("pi", fact(Fact.Step.BEGINS, "down"));
        now = now.plus(Duration.ofSeconds(10));
        a.write("a", fact(Fact.Step.BEGINS, "down"));
        now = now.plus(Duration.ofSeconds(10));
        pi.write("pi", fact(Fact.Step.ENDS, "up"));
        now = now.plus(Duration.ofSeconds(10));
        a.write("a", fact(Fact.Step.ENDS, "up"));
        exchange(pi, a);
        assertThat(TimelineTest.texts(a.timeline())).isEqualTo("down; up");

        wrongBy.clear();
        pi.write("pi", List.of());
        exchange(pi, a);
        assertThat(TimelineTest.texts(a.timeline())).isEqualTo("down; up, after 30 s");
        assertThat(a.timeline().events().getFirst().at()).isEqualTo(NOON);
        assertThat(pi.write("pi", List.of())).isEmpty();
    }

    @Test
    void fullNotebooksAgreeAndAHostThatFlapsPushesOutOnlyItsOwn() {
        List<Fact> flood =
                Collections.nCopies(2_000, fact(Fact.Step.HAPPENS, "flap").getFirst());
        EventLog a = log("a");
        a.write("a", fact(Fact.Step.HAPPENS, "force"));
        for (String host : List.of("b", "c", "d", "e")) {
            assertThat(TimelineTest.texts(a.timeline())).startsWith("force");
            EventLog other = log(host);
            other.write(host, flood);
            exchange(other, a);
            assertThat(other.timeline().notes()).isEqualTo(a.timeline().notes());
        }
        assertThat(a.timeline().notes()).hasSize(EventLog.MAX_NOTES);
    }

    @Test
    void aLiarStopsNeitherTheClockNorAnExchange() {
        EventLog a = log("a");
        Note lie = new Note(
                "x",
                "x",
                1,
                Instant.MAX,
                Duration.ZERO,
                fact(Fact.Step.HAPPENS, "lie").getFirst());
        assertThat(a.exchange(
                        _ -> Optional.of(new EventLog.Letter(Long.MAX_VALUE, Map.of(), Collections.nCopies(99, lie)))))
                .isFalse();
        a.write("a", fact(Fact.Step.HAPPENS, "one"));
        a.write("a", fact(Fact.Step.HAPPENS, "two"));
        assertThat(TimelineTest.texts(a.timeline())).isEqualTo("one; two");
    }

    @Test
    void theFileIsBoundedAndOutlivesFailedWritesAndTornLines(@TempDir Path folder) throws IOException {
        Path path = Files.createDirectory(folder.resolve(NoteFile.NAME));
        NoteFile file = new NoteFile(folder);
        EventLog a = log("a");
        a.write("a", fact(Fact.Step.HAPPENS, "one"));
        file.save(a.timeline().notes());
        Files.delete(path);
        file.save(a.timeline().notes());
        Files.writeString(path, "null\n{}\n{\"host\":\"a", StandardOpenOption.APPEND);
        a.write("a", fact(Fact.Step.HAPPENS, "two"));
        file.save(a.timeline().notes());
        assertThat(new NoteFile(folder).load())
                .hasSize(2)
                .isEqualTo(a.timeline().notes());

        for (int i = 0; i < 8; i++) {
            a.write(
                    "a",
                    Collections.nCopies(
                            EventLog.MAX_PER_HOST,
                            fact(Fact.Step.HAPPENS, "flap").getFirst()));
            file.save(a.timeline().notes());
        }
        assertThat(Files.readAllLines(path).size()).isLessThanOrEqualTo(2 * EventLog.MAX_NOTES);
    }
}
