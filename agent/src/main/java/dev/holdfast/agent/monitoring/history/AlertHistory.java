package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.monitoring.history.DeliveryReceipt.Alert;
import dev.holdfast.agent.monitoring.problems.Problem;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
        Map<String, Event> ends,
        List<Event> missedReturns,
        List<Failover> failovers,
        long clockMillis) {

    /**
     * How long some VIPs were unavailable until {@code host} took them over, and how long ago that was.
     *
     * @param id identifies the failover in {@link DeliveryReceipt#notices} once it has been announced
     */
    public record Failover(int id, String addresses, String host, Duration duration, Duration age) {}

    /** Events that could not be announced within this time are only shown in the history. */
    private static final Duration MAX_AGE = Duration.ofMinutes(30);

    /** An open alert's receipt is written again once this many entries follow it, so that it is never evicted. */
    private static final int RENEW_AFTER_ENTRIES = EventLog.MAX_ENTRIES_PER_HOST * 2 / 3;

    private static final int MAX_NOTICES = 50;

    /** Extracts the history of one receiver. {@code now} is on the logical clock of the event log. */
    static AlertHistory of(Timeline timeline, String receiver, long now) {
        List<LogEntry> entries = timeline.entries();
        // Replay this receiver's receipts, to find the open alerts and the events that have been announced.
        Map<String, Alert> open = new LinkedHashMap<>();
        Map<String, Integer> positions = new HashMap<>();
        Map<String, Long> resolvedAt = new HashMap<>();
        Set<Integer> announced = new HashSet<>();
        long lastSent = 0;
        for (int position = 0; position < entries.size(); position++) {
            LogEntry entry = entries.get(position);
            if (entry.event().receipt().isPresent() && entry.event().key().equals(receiver)) {
                DeliveryReceipt receipt = entry.event().receipt().get();
                for (Alert alert : receipt.firing()) {
                    // This version cannot tell whether a problem that only another version knows has ended.
                    if (Problem.hasKnownCode(alert.key())) {
                        open.put(alert.id(), alert);
                        positions.put(alert.id(), position);
                    }
                }
                for (String id : receipt.resolved()) {
                    open.remove(id);
                    resolvedAt.put(id, entry.logicalTime());
                }
                announced.addAll(receipt.notices());
                lastSent = entry.logicalTime();
            }
        }
        List<Alert> expiring = open.values().stream()
                .filter(alert -> entries.size() - positions.getOrDefault(alert.id(), 0) > RENEW_AFTER_ENTRIES)
                .toList();

        // An event of level OK ends a problem. A later event with the same key means that it has started again.
        Map<String, Event> ends = new HashMap<>();
        for (Event event : timeline.events()) {
            if (event.kind().level() == Event.Level.OK) {
                ends.put(event.key(), event);
            } else {
                ends.remove(event.key());
            }
        }

        List<Timeline.Item> recent = timeline.itemsAfter(now - MAX_AGE.toMillis());
        List<Event> notices = recent.stream()
                .map(Timeline.Item::event)
                .filter(event -> event.kind().isAnnounced() && !announced.contains(DeliveryReceipt.id(event.key())))
                .limit(MAX_NOTICES)
                .toList();
        // A host's return was missed if no alert about the host is open, and none has been resolved since the return.
        Map<String, Event> missedReturns = new LinkedHashMap<>();
        Map<String, Failover> failovers = new TreeMap<>();
        for (Timeline.Item item : recent) {
            Event event = item.event();
            long time = item.source().eventTime();
            if (event.kind() == Event.Kind.HOST_BACK
                    && !open.containsKey(event.key())
                    && time > resolvedAt.getOrDefault(event.key(), Long.MIN_VALUE)) {
                missedReturns.put(event.key(), event);
            } else if (item.failover().isPositive()) {
                String addresses = event.description().subject();
                int id = DeliveryReceipt.id(event.key() + "/" + item.source().logicalTime());
                Duration age = item.source().event().age().plusMillis(now - timeline.correctedTimeOf(item.source()));
                failovers.put(addresses, new Failover(id, addresses, event.host(), item.failover(), age));
            }
        }
        failovers.values().removeIf(failover -> announced.contains(failover.id()));
        return new AlertHistory(
                List.copyOf(open.values()),
                expiring,
                lastSent,
                notices,
                ends,
                List.copyOf(missedReturns.values()),
                List.copyOf(failovers.values()),
                now);
    }
}
