package dev.holdfast.agent.monitoring.history;

import java.util.Set;
import java.util.stream.Collectors;

/**
 * Records the content of a delivered alert message. Receipts are replicated with the event log, so that neither
 * another host nor a restarted agent repeats the message.
 *
 * @param problems the {@linkplain #id ids} of the problems that were open
 * @param notices the ids of the one-off announcements that the message contained
 * @param hasErrors whether at least one of the problems was an error
 */
public record DeliveryReceipt(Set<Integer> problems, Set<Integer> notices, boolean hasErrors) {
    /** The state of a receiver that has had no message. */
    public static final DeliveryReceipt INITIAL = new DeliveryReceipt(Set.of(), Set.of(), false);

    /** The maximum size of each set. */
    public static final int MAX_IDS = 50;

    public DeliveryReceipt {
        problems = problems.stream().limit(MAX_IDS).collect(Collectors.toUnmodifiableSet());
        notices = notices.stream().limit(MAX_IDS).collect(Collectors.toUnmodifiableSet());
    }

    /** Returns a short id for the key of a problem or notice, which is the same on all hosts. */
    public static int id(String key) {
        return key.hashCode();
    }
}
