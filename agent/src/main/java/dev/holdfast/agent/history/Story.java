package dev.holdfast.agent.history;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Makes one line of one event, however many hosts saw it: the first to see a trouble tells of it, and the last tells of its end. Whether a note
 * gives a line depends only on the notes before it, so all hosts agree on whose event it is. Pure.
 */
final class Story {
    /** Within this time, one host's taking an address and another's yielding it are one move. */
    private static final long SAME_MOVE_MILLIS = 2_000;

    private static final long CLOCKS_AGREE_MILLIS = 5_000;

    private final List<Note> notes;
    private final Map<String, Duration> clockSet = new HashMap<>();
    private final Map<Note, Event> lines = new LinkedHashMap<>();
    private final Set<String> running = new HashSet<>();
    private final Map<String, Note> lastMoves = new HashMap<>();

    /** For each host, by key, the troubles that it sees: the note that told of each first. */
    private final Map<String, Map<String, Note>> open = new TreeMap<>();

    /** For a service that waits for its host, the outage during which it began to. */
    private final Map<Note, Note> outages = new HashMap<>();

    private Story(List<Note> notes) {
        this.notes = notes;
    }

    /** @param notes in their order */
    static Story of(List<Note> notes) {
        Story story = new Story(notes);
        notes.forEach(note -> story.clockSet.put(note.run(), note.clockSet()));
        notes.forEach(story::read);
        return story;
    }

    List<Note> notes() {
        return notes;
    }

    /** {@return the events, oldest first} */
    List<Event> events() {
        return lines.entrySet().stream()
                .sorted(Comparator.comparingLong(line -> line.getKey().position()))
                .map(Map.Entry::getValue)
                .toList();
    }

    /** {@return the event that a note tells; empty if another one does} */
    Optional<Event> toldBy(Note note) {
        return Optional.ofNullable(lines.get(note));
    }

    /** {@return the notes that began the troubles which a host still sees, by key} */
    Map<String, Note> openOn(String host) {
        return Collections.unmodifiableMap(open.getOrDefault(host, Map.of()));
    }

    private void read(Note note) {
        Fact fact = note.fact();
        String text = switch (fact.step()) {
            case BEGINS -> begin(note);
            case ENDS -> end(note);
            case HAPPENS, YIELDS -> happen(note);
        };
        if (!text.isEmpty()) {
            lines.put(note, new Event(at(note), fact.kind(), fact.key(), note.host(), text));
        }
    }

    private String happen(Note note) {
        Fact fact = note.fact();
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
        Note first = seenNear(note).findFirst().orElse(note);
        open.computeIfAbsent(note.host(), _ -> new TreeMap<>()).put(note.fact().key(), first);
        Note outage = openOn(note.host()).get(Fact.SERVICES);
        if (outage != null && first.equals(note) && note.fact().key().startsWith(Fact.WAITS)) {
            outages.put(note, outage);
        }
        return first.equals(note) ? note.fact().text() : "";
    }

    private String end(Note note) {
        Fact fact = note.fact();
        Note first = open.computeIfAbsent(note.host(), _ -> new TreeMap<>()).remove(fact.key());
        if (first == null || seenNear(note).anyMatch(first::equals)) {
            return "";
        }
        open.values().forEach(troubles -> troubles.remove(fact.key(), first));
        if (fact.text().isEmpty()) {
            // A host that was forgotten will never end what it saw.
            open.keySet().removeIf(host -> fact.key().equals(Fact.HOST + host));
            return "";
        }
        Note since = outages.getOrDefault(first, first);
        Duration lasted = Duration.between(at(since), at(note));
        // No figure is better than one from a wrong clock.
        if (lasted.isNegative()
                || Math.abs(note.position() - since.position() - lasted.toMillis()) > CLOCKS_AGREE_MILLIS) {
            return fact.text();
        }
        return fact.text()
                + (fact.kind() == Event.Kind.SERVICES_BACK || fact.key().startsWith(Fact.WAITS)
                        ? "; clients waited up to "
                        : ", after ")
                + span(lasted);
    }

    /** {@return the same trouble on the hosts that the writer has not lost} The others can't tell it when the trouble ends. */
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

    private static String span(Duration time) {
        if (time.toHours() > 0) {
            return time.toHours() + " h " + time.toMinutesPart() + " min";
        }
        return (time.toMinutes() > 0 ? time.toMinutes() + " min " : "") + time.toSecondsPart() + " s";
    }
}
