package dev.holdfast.agent.history;

import dev.holdfast.agent.text.Layout;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Merges the notes of all hosts into one entry for each event. The first host to see a problem reports its beginning, and the last
 * one its end. What a host observed during an {@link Isolation} is left out. Pure.
 */
final class Timeline {
    /** Within this time, one host's taking an address and another's yielding it are one move. */
    private static final long SAME_MOVE_MILLIS = 2_000;

    private static final long CLOCKS_AGREE_MILLIS = 5_000;

    private final List<Note> notes;
    private final Map<String, Duration> clockSet = new HashMap<>();
    private final List<Isolation> isolations;
    private final List<Entry> entries = new ArrayList<>();
    private final Set<String> noticeKeys = new HashSet<>();
    private final Set<String> running = new HashSet<>();
    private final Map<String, Note> lastMoves = new HashMap<>();

    /** For each host, by key, the problems that it sees: the note that told of each first. */
    private final Map<String, Map<String, Note>> open = new TreeMap<>();

    /** For a service that waits for its host, the outage during which it began to. */
    private final Map<Note, Note> outages = new HashMap<>();

    /** An event, the note that reported it, and how long clients waited because of it. */
    record Entry(Note note, Event event, Duration clientWait) {}

    private Timeline(List<Note> notes) {
        this.notes = notes;
        this.isolations = Isolation.findAll(notes);
    }

    /** @param notes in their order */
    static Timeline of(List<Note> notes) {
        Timeline timeline = new Timeline(notes);
        notes.forEach(note -> timeline.clockSet.put(note.run(), note.clockSet()));
        notes.forEach(timeline::read);
        timeline.entries.sort(Comparator.comparingLong(entry -> entry.note().position()));
        return timeline;
    }

    List<Note> notes() {
        return notes;
    }

    /** {@return the events, oldest first} */
    List<Event> events() {
        return entries.stream().map(Entry::event).toList();
    }

    /** Returns the entries that were written after that time on the clock of the event log. */
    List<Entry> entriesAfter(long order) {
        return entries.stream().filter(entry -> entry.note().order() > order).toList();
    }

    /** Returns whether the agent of that host is known to have run. */
    boolean knows(String host) {
        return notes.stream()
                .anyMatch(note -> note.host().equals(host) || note.fact().key().equals(Fact.HOST + host));
    }

    /** {@return the notes that began the problems which a host still sees, by key} */
    Map<String, Note> openOn(String host) {
        return Collections.unmodifiableMap(open.getOrDefault(host, Map.of()));
    }

    private void read(Note note) {
        switch (note.fact().step()) {
            case BEGINS -> add(note, begin(note), Duration.ZERO);
            case ENDS -> end(note);
            case HAPPENS, YIELDS ->
                add(note, isUnreliable(note) ? "" : happen(note), note.fact().clientWait());
        }
    }

    private void add(Note note, String text, Duration clientWait) {
        if (!text.isEmpty()) {
            Fact fact = note.fact();
            entries.add(new Entry(note, new Event(at(note), fact.kind(), fact.key(), note.host(), text), clientWait));
        }
    }

    Optional<Isolation> isolationOf(Note note) {
        return isolations.stream().filter(isolation -> isolation.covers(note)).findFirst();
    }

    /** What an isolated host has done remains true. What it has observed does not, and no client saw it take an address. */
    private boolean isUnreliable(Note note) {
        Fact fact = note.fact();
        boolean observation = fact.step() == Fact.Step.BEGINS
                || fact.step() == Fact.Step.YIELDS
                || fact.clientWait().isPositive();
        return observation && !Isolation.isAlone(note) && isolationOf(note).isPresent();
    }

    private String happen(Note note) {
        Fact fact = note.fact();
        if (fact.kind() == Event.Kind.NOTICE && !noticeKeys.add(fact.key())) {
            return "";
        }
        if (fact.kind() == Event.Kind.AGENT_STOPPED) {
            running.remove(note.host());
        } else if (fact.kind() == Event.Kind.AGENT_STARTED && !running.add(note.host())) {
            return fact.text() + "; its last run ended without a stop, as in a power loss or a crash";
        } else if (fact.kind() == Event.Kind.ADDRESS_MOVED) {
            Note last = lastMoves.get(fact.key());
            if (last != null
                    && last.fact().step() != fact.step()
                    && !last.host().equals(note.host())
                    && Math.abs(last.position() - note.position()) < SAME_MOVE_MILLIS) {
                return "";
            }
            lastMoves.put(fact.key(), note);
        }
        return fact.text();
    }

    private String begin(Note note) {
        Note first = seenNear(note)
                .filter(seen -> !isUnreliable(seen) && !isUnreliable(note))
                .findFirst()
                .orElse(note);
        open.computeIfAbsent(note.host(), _ -> new TreeMap<>()).put(note.fact().key(), first);
        Note outage = openOn(note.host()).get(Fact.SERVICES);
        if (outage != null && first.equals(note) && note.fact().key().startsWith(Fact.WAITS)) {
            outages.put(note, outage);
        }
        if (Isolation.isAlone(note) && isolationOf(note).isPresent()) {
            return note.host() + " is cut off from the other hosts";
        }
        return first.equals(note) && !isUnreliable(note) ? note.fact().text() : "";
    }

    private void end(Note note) {
        Fact fact = note.fact();
        Note first = open.computeIfAbsent(note.host(), _ -> new TreeMap<>()).remove(fact.key());
        if (first == null || isUnreliable(first) || seenNear(note).anyMatch(first::equals)) {
            return;
        }
        open.values().forEach(problems -> problems.remove(fact.key(), first));
        if (fact.text().isEmpty()) {
            // A host that was forgotten will never end what it saw.
            open.keySet().removeIf(host -> fact.key().equals(Fact.HOST + host));
            return;
        }
        Note since = outages.getOrDefault(first, first);
        Duration lasted = Duration.between(at(since), at(note));
        // No figure is better than one from a wrong clock.
        if (lasted.isNegative()
                || Math.abs(note.position() - since.position() - lasted.toMillis()) > CLOCKS_AGREE_MILLIS) {
            add(note, fact.text(), Duration.ZERO);
        } else if (endsOutage(note)) {
            add(note, fact.text() + "; clients waited up to " + Layout.duration(lasted), lasted);
        } else {
            add(note, fact.text() + ", after " + Layout.duration(lasted), Duration.ZERO);
        }
    }

    private boolean endsOutage(Note note) {
        if (Isolation.isAlone(note)) {
            return isolationOf(note).filter(Isolation::networkWide).isPresent();
        }
        return note.fact().kind() == Event.Kind.SERVICES_BACK
                || note.fact().code().isOutage();
    }

    /** {@return the same problem on the hosts that the writer has not lost} The others can't tell it when the problem ends. */
    private Stream<Note> seenNear(Note note) {
        Set<String> own = openOn(note.host()).keySet();
        return open.keySet().stream()
                .filter(host -> host.equals(note.host())
                        || !(own.contains(Fact.HOST + host) || own.contains(Fact.ALONE + note.host())))
                .flatMap(host -> Stream.ofNullable(openOn(host).get(note.fact().key())));
    }

    /** A host without a hardware clock boots with an old time, and learns the right one later. */
    private Instant at(Note note) {
        return note.written()
                .plus(clockSet.getOrDefault(note.run(), Duration.ZERO))
                .minus(note.clockSet())
                .minusMillis(note.fact().age().toMillis())
                .truncatedTo(ChronoUnit.MILLIS);
    }
}
