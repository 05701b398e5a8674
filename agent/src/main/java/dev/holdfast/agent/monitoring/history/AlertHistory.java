package dev.holdfast.agent.monitoring.history;

import java.time.Duration;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;

/**
 * The part of the event log that the alert policy needs in order to decide on the next message to one receiver
 * (a webhook or a command). An <em>incident</em> lasts from the first message that reports an error to the first
 * message that reports none.
 *
 * @param lastReceipt the receipt of the latest message, whichever host sent it
 * @param lastSentMillis when the latest message was sent, on the logical clock of the event log
 * @param notices the one-off announcements and forced new clusters that no message has reported yet, oldest
 *     first
 * @param endings the events of the current incident in which a host returned or an error ended, excluding
 *     outages
 * @param cutOffHosts the hosts that were isolated from the network during the current incident
 * @param clientWaits the longest measured outage of each address or service during the current incident
 * @param unreportedOutage whether a failover or a network outage has ended since the latest message
 * @param recovering whether a host was lost or returned, or the Swarm was repaired, in the last two minutes
 * @param recentlyForced whether Holdfast has forced a new cluster in the last five minutes
 * @param clockMillis the current time on the logical clock of the event log, on which connected hosts agree
 */
public record AlertHistory(
        DeliveryReceipt lastReceipt,
        long lastSentMillis,
        List<Event> notices,
        List<Event> endings,
        List<String> cutOffHosts,
        Map<String, Duration> clientWaits,
        boolean unreportedOutage,
        boolean recovering,
        boolean recentlyForced,
        long clockMillis) {
    /** Events older than this are no longer reported. */
    private static final Duration MAX_AGE = Duration.ofMinutes(30);

    /** How long a Swarm may take to settle after a node has come or gone. */
    private static final Duration RECOVERY_TIME = Duration.ofMinutes(2);

    /** Problems that are found within this time after a forced new cluster are attributed to the force. */
    static final Duration FORCE_EFFECT_WINDOW = Duration.ofMinutes(5);

    private static final Set<Event.Kind> DISTURBANCES = EnumSet.of(
            Event.Kind.MAINTENANCE, Event.Kind.HOST_LOST, Event.Kind.HOST_BACK, Event.Kind.FORCED, Event.Kind.ACTED);

    /**
     * A summary of the messages to one receiver. The times are on the logical clock, and 0 before the first message.
     *
     * @param incidentStart the time after which the events of the latest incident were written
     * @param firstSent when the first message about that incident was sent
     */
    private record Deliveries(
            DeliveryReceipt last, long lastSent, long incidentStart, long firstSent, Set<Integer> sentNoticeIds) {}

    private static Deliveries replayReceipts(Timeline timeline, String receiver) {
        DeliveryReceipt last = DeliveryReceipt.INITIAL;
        long lastSent = 0;
        long incidentStart = 0;
        long firstSent = 0;
        Set<Integer> sentNoticeIds = new HashSet<>();
        for (LogEntry entry : timeline.entries()) {
            Optional<DeliveryReceipt> receipt = entry.event().receipt();
            if (receipt.isPresent() && entry.event().key().equals(receiver)) {
                if (!last.hasErrors()) {
                    // No incident was open, so one can have started only after the previous message.
                    incidentStart = Math.max(lastSent, entry.logicalTime() - MAX_AGE.toMillis());
                    firstSent = entry.logicalTime();
                }
                last = receipt.get();
                lastSent = entry.logicalTime();
                sentNoticeIds.addAll(last.notices());
            }
        }
        return new Deliveries(last, lastSent, incidentStart, firstSent, sentNoticeIds);
    }

    /** Extracts the history of one receiver. {@code now} is on the logical clock of the event log. */
    static AlertHistory of(Timeline timeline, String receiver, long now) {
        Deliveries deliveries = replayReceipts(timeline, receiver);
        long oldest = now - MAX_AGE.toMillis();
        long unreportedSince = Math.max(deliveries.lastSent(), oldest);
        // A resolution sums up the whole incident. Any other message covers only the time since the last message.
        boolean incidentOpen = deliveries.last().hasErrors();
        List<Timeline.Item> incident = timeline.itemsAfter(incidentOpen ? deliveries.incidentStart() : unreportedSince);
        List<String> cutOffHosts = findCutOffHosts(timeline, incident);
        if (incidentOpen) {
            // What had ended before the alarm, such as a planned reboot, is no part of it. A failover is.
            incident = incident.stream()
                    .filter(item -> endsOutage(item) || item.source().logicalTime() > deliveries.firstSent())
                    .toList();
        }
        boolean unreportedOutage = timeline.itemsAfter(unreportedSince).stream().anyMatch(AlertHistory::endsOutage);
        boolean recovering = timeline.itemsAfter(now - RECOVERY_TIME.toMillis()).stream()
                .anyMatch(item -> DISTURBANCES.contains(item.event().kind()));
        boolean recentlyForced = timeline.itemsAfter(now - FORCE_EFFECT_WINDOW.toMillis()).stream()
                .anyMatch(item -> isNotice(item) && item.event().kind() == Event.Kind.FORCED);
        return new AlertHistory(
                deliveries.last(),
                deliveries.lastSent(),
                findUnsentNotices(timeline.itemsAfter(oldest), deliveries.sentNoticeIds()),
                findEndings(incident, cutOffHosts),
                cutOffHosts,
                longestClientWaits(incident),
                unreportedOutage,
                recovering,
                recentlyForced,
                now);
    }

    private static List<String> findCutOffHosts(Timeline timeline, List<Timeline.Item> incident) {
        return incident.stream()
                .map(Timeline.Item::source)
                .filter(entry -> Isolation.isAboutTotalContactLoss(entry)
                        && timeline.isolationOf(entry).isPresent())
                .map(LogEntry::host)
                .distinct()
                .sorted()
                .toList();
    }

    private static List<Event> findUnsentNotices(List<Timeline.Item> items, Set<Integer> sentNoticeIds) {
        return items.stream()
                .filter(AlertHistory::isNotice)
                .map(Timeline.Item::event)
                .filter(event -> !sentNoticeIds.contains(DeliveryReceipt.id(event.key())))
                .limit(DeliveryReceipt.MAX_IDS)
                .toList();
    }

    /** Omits outages and isolated hosts, for which a message has sentences of their own. */
    private static List<Event> findEndings(List<Timeline.Item> incident, List<String> cutOffHosts) {
        return incident.stream()
                .filter(item -> item.clientWait().isZero())
                .map(Timeline.Item::event)
                .filter(event -> event.kind() == Event.Kind.HOST_BACK || event.kind() == Event.Kind.ERROR_OVER)
                .filter(event -> !cutOffHosts.contains(event.host()))
                .toList();
    }

    private static Map<String, Duration> longestClientWaits(List<Timeline.Item> incident) {
        return incident.stream()
                .filter(item -> item.clientWait().isPositive())
                .collect(Collectors.toMap(
                        item -> item.event().kind() == Event.Kind.HOST_BACK
                                ? "all hosts"
                                : item.event().description().subject(),
                        Timeline.Item::clientWait,
                        BinaryOperator.maxBy(Comparator.naturalOrder()),
                        TreeMap::new));
    }

    private static boolean isNotice(Timeline.Item item) {
        LocalEvent event = item.source().event();
        return event.phase() == LocalEvent.Phase.ONE_OFF
                && (event.kind() == Event.Kind.NOTICE || event.kind() == Event.Kind.FORCED);
    }

    private static boolean endsOutage(Timeline.Item item) {
        Event.Kind kind = item.event().kind();
        return item.clientWait().isPositive() && (kind == Event.Kind.ADDRESS_MOVED || kind == Event.Kind.HOST_BACK);
    }
}
