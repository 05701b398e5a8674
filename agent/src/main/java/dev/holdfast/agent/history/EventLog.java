package dev.holdfast.agent.history;

import dev.holdfast.swarm.core.time.Moment;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The latest notes of all hosts. Two event logs that have traded letters hold the same. Thread-safe, and without I/O.
 *
 * <p>Wall clocks may be wrong, so a hybrid logical clock orders the notes. It counts milliseconds, never goes back, and jumps ahead to any
 * later clock that it hears of. So whatever a host writes after an exchange comes after all that the other host had written.
 */
final class EventLog {
    static final int MAX_NOTES = 1_000;

    /** A host that flaps must not push out what the others have seen. */
    static final int MAX_PER_HOST = 300;

    /** So many fit into one message. */
    static final int MAX_PER_LETTER = 40;

    /** Leaves room to count on, whatever another host claims. */
    private static final long MAX_CLOCK = 1L << 52;

    /** A smaller difference may be only the delay between reading the two clocks. */
    private static final Duration MIN_CLOCK_STEP = Duration.ofSeconds(2);

    private final String run;
    private final Supplier<Moment> time;
    private final Moment started;
    private final NavigableSet<Note> notes = new TreeSet<>(Note.BY_ORDER);
    private Duration clockSet = Duration.ZERO;
    private long clockAtStart;
    private long lastOrder;
    private Timeline timeline = Timeline.of(List.of());

    /**
     * What one event log tells another.
     *
     * @param known the order of the latest note that it has of each run
     * @param notes the oldest of those that the other lacks
     */
    record Letter(long clock, Map<String, Long> known, List<Note> notes) {}

    EventLog(String run, Supplier<Moment> time) {
        this.run = run;
        this.time = time;
        this.started = time.get();
    }

    /** {@return the notes as events} It is the same object until they change. */
    synchronized Timeline timeline() {
        return timeline;
    }

    /** {@return the new notes} If the wall clock was set, there is at least one, which corrects the earlier times of this run. */
    synchronized List<Note> write(String host, List<Fact> facts) {
        Moment now = time.get();
        Duration set = Duration.between(started.wall().plus(now.since(started)), now.wall())
                .truncatedTo(ChronoUnit.MILLIS);
        List<Fact> all = new ArrayList<>(facts);
        if (set.minus(clockSet).abs().compareTo(MIN_CLOCK_STEP) >= 0) {
            clockSet = set;
            all.add(new Fact(Fact.Step.HAPPENS, Event.Kind.ACTED, "clock", "", Duration.ZERO));
        }
        List<Note> written = new ArrayList<>();
        for (Fact fact : all) {
            lastOrder = clock(now.wall().toEpochMilli()) + 1;
            written.add(new Note(host, run, lastOrder, now.wall(), clockSet, fact));
        }
        add(written);
        return written;
    }

    synchronized AlertHistory alertHistory(String receiver) {
        return AlertHistory.of(timeline, receiver, clock(time.get().wall().toEpochMilli()));
    }

    private long clock(long atLeast) {
        long passed = time.get().since(started).toMillis();
        clockAtStart = Math.max(clockAtStart, Math.clamp(atLeast, 0, MAX_CLOCK) - passed);
        return Math.max(clockAtStart + passed, lastOrder);
    }

    synchronized void add(List<Note> more) {
        if (more.isEmpty() || !notes.addAll(more.stream().filter(Note::isSane).toList())) {
            return;
        }
        long _ = clock(notes.getLast().order());
        Map<String, Integer> counts = new HashMap<>();
        notes.descendingSet().removeIf(note -> counts.merge(note.host(), 1, Integer::sum) > MAX_PER_HOST);
        while (notes.size() > MAX_NOTES) {
            notes.removeFirst();
        }
        List<Note> kept = List.copyOf(notes);
        if (!kept.equals(timeline.notes())) {
            timeline = Timeline.of(kept);
        }
    }

    /** {@return the first letter of an exchange} */
    synchronized Letter greeting() {
        return letter(List.of());
    }

    /** Takes a letter in; {@return the answer} */
    synchronized Letter answer(Letter theirs) {
        long _ = clock(theirs.clock());
        add(theirs.notes().stream().limit(MAX_PER_LETTER).toList());
        return letter(notes.stream()
                .filter(note -> note.order() > theirs.known().getOrDefault(note.run(), -1L))
                .limit(MAX_PER_LETTER)
                .toList());
    }

    private Letter letter(List<Note> lacking) {
        return new Letter(
                clock(time.get().wall().toEpochMilli()),
                notes.stream().collect(Collectors.toMap(Note::run, Note::order, Math::max)),
                lacking);
    }

    /** Trades letters with another event log; {@return whether both have all notes now} */
    boolean exchange(Function<Letter, Optional<Letter>> other) {
        Letter mine = greeting();
        for (int i = 0; i <= 2 * MAX_NOTES / MAX_PER_LETTER; i++) {
            Letter theirs = other.apply(mine).orElse(null);
            if (theirs == null) {
                return false;
            }
            mine = answer(theirs);
            if (mine.notes().isEmpty() && theirs.notes().size() < MAX_PER_LETTER) {
                return true;
            }
        }
        return false;
    }
}
