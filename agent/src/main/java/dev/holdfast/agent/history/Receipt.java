package dev.holdfast.agent.history;

import java.util.Set;
import java.util.stream.Collectors;

/**
 * Records what a delivered message said. Receipts are replicated with the event log, so that neither another host nor a
 * restarted one repeats the message.
 *
 * @param problems the ids of the problems that were open
 * @param notices the ids of the notices that it carried
 * @param urgent whether one of the problems was an error
 */
public record Receipt(Set<Integer> problems, Set<Integer> notices, boolean urgent) {
    /** The state of a receiver that has had no message. */
    public static final Receipt NONE = new Receipt(Set.of(), Set.of(), false);

    /** The maximum size of each set. */
    public static final int MAX_IDS = 50;

    public Receipt {
        problems = problems.stream().limit(MAX_IDS).collect(Collectors.toUnmodifiableSet());
        notices = notices.stream().limit(MAX_IDS).collect(Collectors.toUnmodifiableSet());
    }

    /** Returns a short id for the key of a problem or notice, which is the same on all hosts. */
    public static int id(String key) {
        return key.hashCode();
    }
}
