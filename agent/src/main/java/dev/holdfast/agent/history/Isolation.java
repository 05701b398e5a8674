package dev.holdfast.agent.history;

import java.util.ArrayList;
import java.util.List;

/**
 * A period in which a host heard no other, although another one was running. What the host observed meanwhile says nothing
 * about the cluster. The bounds are on the clock of the event log.
 *
 * @param networkWide whether each of the other running hosts was alone too, as when the switch is off
 */
record Isolation(String host, long from, long to, boolean networkWide) {
    /** The hosts notice the start and the end of a cut up to one poll apart. */
    private static final long SLACK_MILLIS = 5_000;

    /** Returns the isolations that the notes prove. A host whose peers were really down finds no note of theirs from that time. */
    static List<Isolation> findAll(List<Note> notes) {
        List<Note> losses = notes.stream()
                .filter(note ->
                        note.fact().step() == Fact.Step.BEGINS && note.fact().kind() == Event.Kind.HOST_LOST)
                .toList();
        List<Isolation> found = new ArrayList<>();
        for (Note start : losses) {
            if (!isAlone(start)) {
                continue;
            }
            long end = notes.stream()
                    .filter(note -> note.order() > start.order()
                            && isAlone(note)
                            && note.host().equals(start.host()))
                    .mapToLong(Note::order)
                    .findFirst()
                    .orElse(Long.MAX_VALUE);
            long from = start.position() - SLACK_MILLIS;
            List<Note> others = losses.stream()
                    .filter(note -> !note.host().equals(start.host()) && note.order() > from && note.order() < end)
                    .filter(note -> isAlone(note) || note.fact().key().equals(Fact.HOST + start.host()))
                    .toList();
            if (!others.isEmpty()) {
                found.add(new Isolation(
                        start.host(), start.position(), end, others.stream().allMatch(Isolation::isAlone)));
            }
        }
        return found;
    }

    static boolean isAlone(Note note) {
        return note.fact().key().equals(Fact.ALONE + note.host());
    }

    boolean covers(Note note) {
        return note.host().equals(host)
                && note.position() >= from - SLACK_MILLIS
                && note.position() - SLACK_MILLIS <= to;
    }
}
