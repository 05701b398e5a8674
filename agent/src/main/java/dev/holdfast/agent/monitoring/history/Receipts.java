package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.monitoring.history.DeliveryReceipt.Alert;
import dev.holdfast.agent.monitoring.problems.OpenAlert;
import dev.holdfast.agent.monitoring.problems.Problem;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What one receiver has been told, according to the {@link DeliveryReceipt}s in the event log. */
final class Receipts {

    /** An open alert's receipt is written again once this many entries follow it, so that it is never evicted. */
    private static final int RENEW_AFTER_ENTRIES = EventLog.MAX_ENTRIES_PER_HOST * 2 / 3;

    private final Map<String, Alert> open = new LinkedHashMap<>();
    private final Map<String, Integer> entriesAfter = new HashMap<>();
    private final Map<String, Long> resolvedAt = new HashMap<>();
    private final Set<Integer> announced = new HashSet<>();
    private long lastSentMillis;

    Receipts(List<LogEntry> entries, String receiver) {
        for (int position = 0; position < entries.size(); position++) {
            LogEntry entry = entries.get(position);
            if (entry.event().receipt().isPresent() && entry.event().key().equals(receiver)) {
                replay(entry.event().receipt().get(), entry.logicalTime(), entries.size() - position);
            }
        }
    }

    /** Returns the open alerts of all receivers. */
    static List<OpenAlert> findOpenAlerts(List<LogEntry> entries) {
        return entries.stream()
                .filter(entry -> entry.event().receipt().isPresent())
                .map(entry -> entry.event().key())
                .distinct()
                .flatMap(receiver -> new Receipts(entries, receiver).open().stream())
                .map(alert -> new OpenAlert(alert.id(), alert.toFinding(), alert.sender()))
                .toList();
    }

    private void replay(DeliveryReceipt receipt, long time, int laterEntries) {
        for (Alert alert : receipt.firing()) {
            // This version cannot tell whether a problem that only another version knows has ended.
            if (Problem.hasKnownCode(alert.key())) {
                open.put(alert.id(), alert);
                entriesAfter.put(alert.id(), laterEntries);
            }
        }
        for (String id : receipt.resolved()) {
            open.remove(id);
            resolvedAt.put(id, time);
        }
        announced.addAll(receipt.notices());
        lastSentMillis = time;
    }

    List<Alert> open() {
        return List.copyOf(open.values());
    }

    List<Alert> expiring() {
        return open.values().stream()
                .filter(alert -> entriesAfter.getOrDefault(alert.id(), 0) > RENEW_AFTER_ENTRIES)
                .toList();
    }

    long lastSentMillis() {
        return lastSentMillis;
    }

    boolean hasAnnounced(int noticeId) {
        return announced.contains(noticeId);
    }

    /** Returns whether the problem has an open alert, or had one that was resolved after the given logical time. */
    boolean covers(String id, long time) {
        return open.containsKey(id) || time <= resolvedAt.getOrDefault(id, Long.MIN_VALUE);
    }
}
