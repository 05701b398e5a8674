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

class NotebookTest {
    private static final Instant NOON = Instant.parse("2026-03-01T12:00:00Z");

    private final Map<String, Duration> wrongBy = new HashMap<>();
    private Moment now = new Moment(0, NOON);

    private Notebook notebook(String host) {
        return new Notebook(
                host, () -> new Moment(now.nanos(), now.wall().plus(wrongBy.getOrDefault(host, Duration.ZERO))));
    }

    private static List<Fact> fact(Fact.Step step, String text) {
        return List.of(new Fact(step, Event.Kind.ERROR, "x", text, Duration.ZERO));
    }

    private static void exchange(Notebook one, Notebook other) {
        assertThat(one.exchange(letter -> Optional.of(other.answer(letter)))).isTrue();
    }

    @Test
    void exactlyOneHostAnnouncesHoweverTheStepsInterleave() {
        for (int seed = 0; seed < 500; seed++) {
            Random random = new Random(seed);
            Map<String, Notebook> hosts = new TreeMap<>();
            for (String host : List.of("a", "b", "c")) {
                wrongBy.put(host, Duration.ofDays(random.nextInt(-1, 2)));
                hosts.put(host, notebook(host));
            }
            for (Fact.Step step : List.of(Fact.Step.BEGINS, Fact.Step.ENDS)) {
                List<Event> announced = new ArrayList<>();
                List<Deque<Runnable>> work = new ArrayList<>();
                hosts.forEach((host, own) -> {
                    List<Note> written = new ArrayList<>();
                    Deque<Runnable> steps = new ArrayDeque<>();
                    steps.add(() -> written.addAll(own.write(host, fact(step, "x"))));
                    hosts.values().forEach(other -> steps.add(() -> exchange(own, other)));
                    steps.add(() -> own.story().toldBy(written.getFirst()).ifPresent(announced::add));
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
        Notebook a = notebook("a");
        Notebook pi = notebook("pi");
        exchange(pi, a);
        pi.write("pi", fact(Fact.Step.BEGINS, "down"));
        now = now.plus(Duration.ofSeconds(10));
        a.write("a", fact(Fact.Step.BEGINS, "down"));
        now = now.plus(Duration.ofSeconds(10));
        pi.write("pi", fact(Fact.Step.ENDS, "up"));
        now = now.plus(Duration.ofSeconds(10));
        a.write("a", fact(Fact.Step.ENDS, "up"));
        exchange(pi, a);
        assertThat(StoryTest.texts(a.story())).isEqualTo("down; up");

        wrongBy.clear();
        pi.write("pi", List.of());
        exchange(pi, a);
        assertThat(StoryTest.texts(a.story())).isEqualTo("down; up, after 30 s");
        assertThat(a.story().events().getFirst().at()).isEqualTo(NOON);
        assertThat(pi.write("pi", List.of())).isEmpty();
    }

    @Test
    void fullNotebooksAgreeAndAHostThatFlapsPushesOutOnlyItsOwn() {
        List<Fact> flood =
                Collections.nCopies(2_000, fact(Fact.Step.HAPPENS, "flap").getFirst());
        Notebook a = notebook("a");
        a.write("a", fact(Fact.Step.HAPPENS, "force"));
        for (String host : List.of("b", "c", "d", "e")) {
            assertThat(StoryTest.texts(a.story())).startsWith("force");
            Notebook other = notebook(host);
            other.write(host, flood);
            exchange(other, a);
            assertThat(other.story().notes()).isEqualTo(a.story().notes());
        }
        assertThat(a.story().notes()).hasSize(Notebook.MAX_NOTES);
    }

    @Test
    void aLiarStopsNeitherTheClockNorAnExchange() {
        Notebook a = notebook("a");
        Note lie = new Note(
                "x",
                "x",
                1,
                Instant.MAX,
                Duration.ZERO,
                fact(Fact.Step.HAPPENS, "lie").getFirst());
        assertThat(a.exchange(
                        _ -> Optional.of(new Notebook.Letter(Long.MAX_VALUE, Map.of(), Collections.nCopies(99, lie)))))
                .isFalse();
        a.write("a", fact(Fact.Step.HAPPENS, "one"));
        a.write("a", fact(Fact.Step.HAPPENS, "two"));
        assertThat(StoryTest.texts(a.story())).isEqualTo("one; two");
    }

    @Test
    void theFileIsBoundedAndOutlivesFailedWritesAndTornLines(@TempDir Path folder) throws IOException {
        Path path = Files.createDirectory(folder.resolve(NoteFile.NAME));
        NoteFile file = new NoteFile(folder);
        Notebook a = notebook("a");
        a.write("a", fact(Fact.Step.HAPPENS, "one"));
        file.save(a.story().notes());
        Files.delete(path);
        file.save(a.story().notes());
        Files.writeString(path, "null\n{}\n{\"host\":\"a", StandardOpenOption.APPEND);
        a.write("a", fact(Fact.Step.HAPPENS, "two"));
        file.save(a.story().notes());
        assertThat(new NoteFile(folder).load()).hasSize(2).isEqualTo(a.story().notes());

        for (int i = 0; i < 8; i++) {
            a.write(
                    "a",
                    Collections.nCopies(
                            Notebook.MAX_PER_HOST,
                            fact(Fact.Step.HAPPENS, "flap").getFirst()));
            file.save(a.story().notes());
        }
        assertThat(Files.readAllLines(path).size()).isLessThanOrEqualTo(2 * Notebook.MAX_NOTES);
    }
}
