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
    static List<Isolation> findAll(List<Note> entries) {
        List<Note> losses = entries.stream()
                .filter(entry ->
                        entry.fact().step() == Fact.Step.BEGINS && entry.fact().kind() == Event.Kind.HOST_LOST)
                .toList();
        List<Isolation> isolations = new ArrayList<>();
        for (Note start : losses) {
            if (!isAlone(start)) {
                continue;
            }
            long end = findEnd(start, entries);
            long from = start.position() - SLACK_MILLIS;
            List<Note> lossesOnOtherHosts = losses.stream()
                    .filter(entry -> !entry.host().equals(start.host()) && entry.order() > from && entry.order() < end)
                    .filter(entry -> isAlone(entry) || entry.fact().key().equals(Fact.HOST + start.host()))
                    .toList();
            if (!lossesOnOtherHosts.isEmpty()) {
                isolations.add(new Isolation(
                        start.host(),
                        start.position(),
                        end,
                        lossesOnOtherHosts.stream().allMatch(Isolation::isAlone)));
            }
        }
        return isolations;
    }

    private static long findEnd(Note start, List<Note> entries) {
        return entries.stream()
                .filter(entry -> entry.order() > start.order()
                        && isAlone(entry)
                        && entry.host().equals(start.host()))
                .mapToLong(Note::order)
                .findFirst()
                .orElse(Long.MAX_VALUE);
    }

    /** Returns whether the entry records that its writer lost or regained contact with all other hosts. */
    static boolean isAlone(Note entry) {
        return entry.fact().key().equals(Fact.ALONE + entry.host());
    }

    /** Returns whether the isolated host recorded the entry's event during this period. */
    boolean covers(Note entry) {
        return entry.host().equals(host)
                && entry.position() >= from - SLACK_MILLIS
                && entry.position() - SLACK_MILLIS <= to;
    }
}
