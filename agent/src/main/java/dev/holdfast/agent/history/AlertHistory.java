package dev.holdfast.agent.history;

import java.time.Duration;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The part of the event log that decides the next message to one receiver.
 *
 * @param last the receipt of the latest message, whichever host sent it
 * @param lastSentMillis when it was sent, on the clock of the event log
 * @param notices the forces and notices that no message has carried yet, oldest first
 * @param endings the returns of hosts and the ends of errors during the current incident, apart from outages
 * @param cutOffHosts the hosts that are known to have been cut off during that incident
 * @param clientWait the longest time that clients waited during that incident; zero if none was measured
 * @param unreportedOutage whether a failover or a network outage has ended since the latest message
 * @param recovering whether a host was lost or came back, or the Swarm was repaired, a short while ago
 * @param forced whether Holdfast has forced a new cluster in the last few minutes
 * @param clockMillis the clock of the event log, on which connected hosts agree
 */
public record AlertHistory(
        Receipt last,
        long lastSentMillis,
        List<Event> notices,
        List<Event> endings,
        List<String> cutOffHosts,
        Duration clientWait,
        boolean unreportedOutage,
        boolean recovering,
        boolean forced,
        long clockMillis) {
    /** Older events are no longer worth a message. */
    private static final Duration MAX_AGE = Duration.ofMinutes(30);

    /** How long a Swarm may take to settle after a node has come or gone. */
    private static final Duration RECOVERY = Duration.ofMinutes(2);

    /** What is found within this time after a force counts as its outcome. */
    static final Duration AFTER_FORCE = Duration.ofMinutes(5);

    private static final Set<Event.Kind> DISTURBANCES =
            EnumSet.of(Event.Kind.HOST_LOST, Event.Kind.HOST_BACK, Event.Kind.FORCED, Event.Kind.ACTED);

    static AlertHistory of(Timeline timeline, String receiver, long now) {
        Receipt last = Receipt.NONE;
        long lastSent = 0;
        long incidentStart = 0;
        Set<Integer> carried = new HashSet<>();
        for (Note note : timeline.notes()) {
            Receipt receipt = note.fact().receipt();
            if (receipt != null && note.fact().key().equals(receiver)) {
                if (!last.urgent()) {
                    incidentStart = Math.max(lastSent, note.order() - MAX_AGE.toMillis());
                }
                last = receipt;
                lastSent = note.order();
                carried.addAll(receipt.notices());
            }
        }
        long oldest = now - MAX_AGE.toMillis();
        long unreported = Math.max(lastSent, oldest);
        List<Timeline.Entry> incident = timeline.entriesAfter(last.urgent() ? incidentStart : unreported);
        List<String> cutOff = incident.stream()
                .map(Timeline.Entry::note)
                .filter(note ->
                        Isolation.isAlone(note) && timeline.isolationOf(note).isPresent())
                .map(Note::host)
                .distinct()
                .sorted()
                .toList();
        return new AlertHistory(
                last,
                lastSent,
                timeline.entriesAfter(oldest).stream()
                        .filter(AlertHistory::isNotice)
                        .map(Timeline.Entry::event)
                        .filter(event -> !carried.contains(Receipt.id(event.key())))
                        .limit(Receipt.MAX_IDS)
                        .toList(),
                incident.stream()
                        .filter(entry -> entry.clientWait().isZero())
                        .map(Timeline.Entry::event)
                        .filter(event -> event.kind() == Event.Kind.HOST_BACK || event.kind() == Event.Kind.ERROR_OVER)
                        .filter(event -> !cutOff.contains(event.host()))
                        .toList(),
                cutOff,
                incident.stream()
                        .map(Timeline.Entry::clientWait)
                        .max(Comparator.naturalOrder())
                        .orElse(Duration.ZERO),
                timeline.entriesAfter(unreported).stream().anyMatch(AlertHistory::endsOutage),
                timeline.entriesAfter(now - RECOVERY.toMillis()).stream()
                        .anyMatch(entry -> DISTURBANCES.contains(entry.event().kind())),
                timeline.entriesAfter(now - AFTER_FORCE.toMillis()).stream()
                        .anyMatch(entry -> isNotice(entry) && entry.event().kind() == Event.Kind.FORCED),
                now);
    }

    private static boolean isNotice(Timeline.Entry entry) {
        Fact fact = entry.note().fact();
        return fact.step() == Fact.Step.HAPPENS
                && (fact.kind() == Event.Kind.NOTICE || fact.kind() == Event.Kind.FORCED);
    }

    private static boolean endsOutage(Timeline.Entry entry) {
        Event.Kind kind = entry.event().kind();
        return entry.clientWait().isPositive() && (kind == Event.Kind.ADDRESS_MOVED || kind == Event.Kind.HOST_BACK);
    }
}
