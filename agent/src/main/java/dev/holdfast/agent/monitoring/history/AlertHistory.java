package dev.holdfast.agent.monitoring.history;

import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The part of the event log that the next message to one receiver (a webhook or a command) needs. An
 * <em>incident</em> lasts from the first message that reports an error to the first message that reports none.
 *
 * @param lastReceipt the latest receipt, whichever host wrote it
 * @param lastSentMillis when that was written, on the logical clock of the event log
 * @param notices the one-off announcements and forced new clusters that no message has reported yet, oldest first
 * @param returns the latest return of each host and of the leader in the incident, or else since the latest message
 * @param failovers the latest failover of each group of addresses since the latest message
 * @param clockMillis the current time on the logical clock of the event log, on which connected hosts agree
 */
public record AlertHistory(
        DeliveryReceipt lastReceipt,
        long lastSentMillis,
        List<Event> notices,
        List<Event> returns,
        List<Failover> failovers,
        long clockMillis) {
    /** How long some addresses were without a holder, and how long ago that ended. */
    public record Failover(String addresses, Duration duration, Duration age) {}

    /** Events that are older than this when the first message is sent are no longer reported. */
    private static final Duration MAX_AGE = Duration.ofMinutes(30);

    /** The hosts notice the same end up to two polls apart. */
    private static final long POLL_SLACK_MILLIS = 10_000;

    /** Returns whether a failover or the loss of a host was over before any alarm went out. Clients may have noticed. */
    public boolean hasUntoldOutage() {
        return !lastReceipt.hasErrors()
                && (!failovers.isEmpty() || returns.stream().anyMatch(event -> event.kind() == Event.Kind.HOST_BACK));
    }

    /** Returns a copy without the forced new clusters, which leaves them to a later message. */
    public AlertHistory withoutForces() {
        List<Event> others = notices.stream()
                .filter(event -> event.kind() != Event.Kind.FORCED)
                .toList();
        return new AlertHistory(lastReceipt, lastSentMillis, others, returns, failovers, clockMillis);
    }

    /** Extracts the history of one receiver. {@code now} is on the logical clock of the event log. */
    static AlertHistory of(Timeline timeline, String receiver, long now) {
        DeliveryReceipt last = DeliveryReceipt.INITIAL;
        long lastSent = 0;
        long incidentStart = 0;
        Set<Integer> sentNotices = new HashSet<>();
        for (LogEntry entry : timeline.entries()) {
            if (entry.event().receipt().isPresent() && entry.event().key().equals(receiver)) {
                if (!last.hasErrors()) {
                    // No incident was open, so one can have started only after the previous message.
                    incidentStart = Math.max(lastSent, entry.logicalTime() - MAX_AGE.toMillis());
                }
                last = entry.event().receipt().get();
                lastSent = entry.logicalTime();
                sentNotices.addAll(last.notices());
            }
        }
        long oldest = now - MAX_AGE.toMillis();
        List<Event> notices = timeline.itemsAfter(oldest).stream()
                .map(Timeline.Item::event)
                .filter(event -> event.kind() == Event.Kind.NOTICE || event.kind() == Event.Kind.FORCED)
                .filter(event -> !sentNotices.contains(DeliveryReceipt.id(event.key())))
                .limit(DeliveryReceipt.MAX_IDS)
                .toList();
        Map<String, Event> returns = new LinkedHashMap<>();
        Map<String, Failover> failovers = new TreeMap<>();
        long start = last.hasErrors() ? incidentStart : Math.max(lastSent, oldest);
        for (Timeline.Item item : timeline.itemsAfter(start)) {
            long time = item.source().eventTime();
            // Another host may record a return only after the previous all-clear has told it.
            if (item.event().kind().isReturn() && time >= start + POLL_SLACK_MILLIS) {
                returns.put(item.event().key(), item.event());
            } else if (item.failover().isPositive() && item.source().logicalTime() > lastSent) {
                String addresses = item.event().description().subject();
                failovers.put(addresses, new Failover(addresses, item.failover(), Duration.ofMillis(now - time)));
            }
        }
        return new AlertHistory(
                last, lastSent, notices, List.copyOf(returns.values()), List.copyOf(failovers.values()), now);
    }
}
