package dev.holdfast.agent.history;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.fsm.TransitionReason;
import dev.holdfast.vrrp.net.IpAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TimelineTest {
    /** Notes are ten seconds apart: {@code a+x} says that host a sees x begin, {@code a-x} that it sees x end. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            the first and the last tell   | a+x b+x c+x a-x c-x b-x             | a+x; b-x, after 50 s
            twice is twice                | a+x a-x b+x b-x                     | a+x; a-x, after 10 s; b+x; b-x, after 10 s
            one host still sees it        | a+x b+x a-x                         | a+x
            the first dies, and returns   | a+x b+x b+host/a b-x a-x            | a+x; b+host/a; b-x, after 30 s
            all others die                | a+x b+x c+x b+alone/b b-x           | a+x; b+alone/b; b-x, after 40 s
            a dead host hides nothing     | a+x b+host/a b+x                    | a+x; b+host/a; b+x
            nor does a forgotten one      | a+x b+host/a b~host/a b+x           | a+x; b+host/a; b+x
            each side of a cut            | a+host/b b+host/a a+x b+x a-x b-x   | a+host/b; b+host/a; a+x; b+x; a-x, after 20 s; b-x, after 20 s
            the beginning has been dropped | a-x b+y                            | b+y
            """)
    void oneLineForOneEvent(String name, String written, String told) {
        List<Note> notes = new ArrayList<>();
        for (String word : written.split(" ", -1)) {
            Fact fact = new Fact(
                    word.contains("+") ? Fact.Step.BEGINS : Fact.Step.ENDS,
                    Event.Kind.ERROR,
                    word.substring(2),
                    word.contains("~") ? "" : word,
                    Duration.ZERO);
            notes.add(note(word.substring(0, 1), notes.size() * 10_000L, fact));
        }
        assertThat(texts(Timeline.of(notes))).isEqualTo(told);
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            a crash      | MASTER_DOWN              |                 |       | 0 | b takes 10.0.0.70 from a, which fell silent; clients waited up to 3.5 s
            preempted    | PREEMPTED_LOWER_PRIORITY | HIGHER_PRIORITY |       | 0 | b takes 10.0.0.70 from a, which has a lower priority
            a check      | MASTER_RESIGNED          | TRACKER_FAILED  | nginx | 0 | a gives up 10.0.0.70: nginx; b takes 10.0.0.70 from a, which hands over
            a cut mended |                          | HIGHER_PRIORITY |       | 0 | a leaves 10.0.0.70 to b
            two holders  | MASTER_RESIGNED          | HIGHER_ADDRESS  |       | 9 | b takes 10.0.0.70 from a, which hands over; a leaves 10.0.0.70 to b
            """)
    void oneLineForOneMove(
            String name, TransitionReason taken, TransitionReason left, String failing, int secondsLater, String told) {
        List<Note> notes = new ArrayList<>();
        if (taken != null) {
            move("b", "a", true, taken, "").forEach(fact -> notes.add(note("b", 100, fact)));
        }
        if (left != null) {
            move("a", "b", false, left, Objects.toString(failing, ""))
                    .forEach(fact ->
                            notes.add(note("a", secondsLater * 1000L + 3000, fact.olderBy(Duration.ofSeconds(3)))));
        }
        assertThat(texts(Timeline.of(notes))).isEqualTo(told);
    }

    private static List<Fact> move(String self, String other, boolean taken, TransitionReason reason, String failing) {
        IpAddress heard = IpAddress.parse("10.0.0.1");
        Move move = new Move(
                List.of(VipAddress.parse("10.0.0.70/24")),
                taken,
                reason,
                Optional.of(heard),
                Duration.ofMillis(3500),
                () -> failing,
                0);
        return Move.facts(List.of(move), self, Map.of(heard.toInetAddress(), other), 0);
    }

    static Note note(String host, long millis, Fact fact) {
        return new Note(host, host, millis, Instant.ofEpochMilli(millis), Duration.ZERO, fact);
    }

    static String texts(Timeline timeline) {
        return timeline.events().stream().map(Event::text).collect(Collectors.joining("; "));
    }
}
