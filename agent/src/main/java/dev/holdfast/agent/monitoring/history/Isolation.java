package dev.holdfast.agent.monitoring.history;

import java.util.ArrayList;
import java.util.List;

/**
 * A period in which a host had no contact with any other host, although at least one other host was running.
 * {@link Timeline} discards what the host observed meanwhile, because from its side the whole cluster appeared
 * to be down.
 *
 * @param from the start, on the logical clock of the {@link EventLog}
 * @param to the end, on the same clock; {@link Long#MAX_VALUE} while the isolation lasts
 * @param networkWide whether all other running hosts were isolated too, as when the network switch is off
 */
record Isolation(String host, long from, long to, boolean networkWide) {
    /** The hosts detect the start and the end of a partition up to one poll interval apart. */
    private static final long SLACK_MILLIS = 5_000;

    /**
     * Returns the isolations that the entries prove. The proof is an entry by another host from the same period: if
     * the other hosts had really been down, they could not have written one.
     */
    static List<Isolation> findAll(List<LogEntry> entries) {
        List<LogEntry> losses = entries.stream()
                .filter(entry -> entry.event().phase() == LocalEvent.Phase.START
                        && entry.event().kind() == Event.Kind.HOST_LOST)
                .toList();
        List<Isolation> isolations = new ArrayList<>();
        for (LogEntry start : losses) {
            if (!isAboutTotalContactLoss(start)) {
                continue;
            }
            long end = findEnd(start, entries);
            long earliest = start.eventTime() - SLACK_MILLIS;
            // The proof: meanwhile, another host recorded the loss of this host, or of all hosts.
            List<LogEntry> lossesOnOtherHosts = losses.stream()
                    .filter(entry -> !entry.host().equals(start.host()))
                    .filter(entry -> entry.logicalTime() > earliest && entry.logicalTime() < end)
                    .filter(entry ->
                            isAboutTotalContactLoss(entry) || entry.event().isAboutLossOf(start.host()))
                    .toList();
            if (!lossesOnOtherHosts.isEmpty()) {
                isolations.add(new Isolation(
                        start.host(),
                        start.eventTime(),
                        end,
                        lossesOnOtherHosts.stream().allMatch(Isolation::isAboutTotalContactLoss)));
            }
        }
        return isolations;
    }

    /** Returns when the host recorded that it had contact again, or {@link Long#MAX_VALUE} if it has not yet. */
    private static long findEnd(LogEntry start, List<LogEntry> entries) {
        return entries.stream()
                .filter(entry -> entry.logicalTime() > start.logicalTime()
                        && isAboutTotalContactLoss(entry)
                        && entry.host().equals(start.host()))
                .mapToLong(LogEntry::logicalTime)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    /** Returns whether the entry records that its writer lost or regained contact with all other hosts. */
    static boolean isAboutTotalContactLoss(LogEntry entry) {
        return entry.event().key().equals(LocalEvent.allHostsLostKey(entry.host()));
    }

    /** Returns whether the isolated host recorded the entry's event during this period. */
    boolean covers(LogEntry entry) {
        return entry.host().equals(host)
                && entry.eventTime() >= from - SLACK_MILLIS
                && entry.eventTime() - SLACK_MILLIS <= to;
    }
}
