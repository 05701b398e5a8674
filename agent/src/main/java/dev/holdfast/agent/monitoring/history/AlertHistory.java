package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.monitoring.history.DeliveryReceipt.Alert;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The part of the event log that the next notification to one receiver (a webhook or a command) needs.
 *
 * <p>A <em>receipt</em> ({@link DeliveryReceipt}) is the log entry in which a host records what a delivered
 * notification has announced and resolved.
 *
 * @param open the alerts that any host has announced and no host has resolved yet, oldest first
 * @param expiring the open alerts whose receipt must be written again, before the log evicts it
 * @param lastSentMillis when the latest receipt was written, on the logical clock of the event log
 * @param notices the one-off events that have not been announced yet, oldest first
 * @param outcomes how recoveries and quarantines have turned out, unless that has been announced, oldest first
 * @param recoveredAt when each host last completed a recovery, by its own wall clock
 * @param ends the event that ended each problem, by key, unless the problem has started again
 * @param missedReturns the returns of hosts that were back before an alert about them could be sent
 * @param failovers the latest failover of each group of VIPs, unless it has been announced
 * @param clockMillis the current time on the logical clock of the event log, on which connected hosts agree
 */
public record AlertHistory(
        List<Alert> open,
        List<Alert> expiring,
        long lastSentMillis,
        List<Event> notices,
        List<Event> outcomes,
        Map<String, Instant> recoveredAt,
        Map<String, Event> ends,
        List<MissedReturn> missedReturns,
        List<Failover> failovers,
        long clockMillis) {

    /**
     * How long some VIPs were unavailable until {@code host} took them over, and how long ago that was.
     *
     * @param id identifies the failover in {@link DeliveryReceipt#notices} once it has been announced
     */
    public record Failover(int id, String addresses, String host, Duration duration, Duration age) {}

    /** The return of a host, and how long ago that was. */
    public record MissedReturn(Event event, Duration age) {}

    /** Events that could not be announced within this time are only shown in the history. */
    private static final Duration MAX_AGE = Duration.ofMinutes(30);

    private static final int MAX_NOTICES = 50;

    public boolean hasRecoverySince(String host, Instant time) {
        return !recoveredAt.getOrDefault(host, Instant.MIN).isBefore(time.truncatedTo(ChronoUnit.MILLIS));
    }

    /** Extracts the history of one receiver. {@code now} is on the logical clock of the event log. */
    static AlertHistory of(Timeline timeline, String receiver, long now) {
        Receipts receipts = new Receipts(timeline.entries(), receiver);

        // An event of level OK ends a problem. A later event with the same key means that it has started again.
        Map<String, Event> ends = new HashMap<>();
        Map<String, Instant> recoveredAt = new HashMap<>();
        for (Event event : timeline.events()) {
            if (event.kind().level() == Event.Level.OK) {
                ends.put(event.key(), event);
            } else {
                ends.remove(event.key());
            }
            if (event.kind() == Event.Kind.RECOVERED) {
                recoveredAt.put(event.host(), event.at());
            }
        }

        List<Event> notices = new ArrayList<>();
        List<Event> outcomes = new ArrayList<>();
        Map<String, MissedReturn> missedReturns = new LinkedHashMap<>();
        Map<String, Failover> failovers = new TreeMap<>();
        for (Timeline.Item item : timeline.itemsAfter(now - MAX_AGE.toMillis())) {
            Event event = item.event();
            LogEntry source = item.source();
            Duration age = source.event().age().plusMillis(now - timeline.correctedTimeOf(source));
            boolean isNew = !receipts.hasAnnounced(DeliveryReceipt.id(event.key()));
            if (isNew && source.event().isOutcome()) {
                outcomes.add(event);
            } else if (isNew && event.kind().isAnnounced()) {
                notices.add(event);
            } else if (event.kind() == Event.Kind.HOST_BACK && !receipts.covers(event.key(), source.eventTime())) {
                missedReturns.put(event.key(), new MissedReturn(event, age));
            } else if (item.failover().isPositive()) {
                String addresses = event.description().subject();
                int id = DeliveryReceipt.id(event.key() + "/" + source.logicalTime());
                failovers.put(addresses, new Failover(id, addresses, event.host(), item.failover(), age));
            }
        }
        failovers.values().removeIf(failover -> receipts.hasAnnounced(failover.id()));
        return new AlertHistory(
                receipts.open(),
                receipts.expiring(),
                receipts.lastSentMillis(),
                notices.stream().limit(MAX_NOTICES).toList(),
                outcomes.stream().limit(MAX_NOTICES).toList(),
                recoveredAt,
                ends,
                List.copyOf(missedReturns.values()),
                List.copyOf(failovers.values()),
                now);
    }
}
