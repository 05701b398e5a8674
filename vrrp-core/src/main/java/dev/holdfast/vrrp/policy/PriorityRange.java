package dev.holdfast.vrrp.policy;

import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;

/**
 * The range of priorities that an instance's trackers can produce.
 *
 * @param base the configured priority, 1..255
 * @param weights the trackers' weights, each -254..254
 */
public record PriorityRange(int base, List<Integer> weights) {
    /** {@return the priority while all trackers are healthy} */
    public int highest() {
        return priorityWith(weight -> weight > 0);
    }

    /**
     * Checks whether failing trackers on this host can cause a failover to the other host.
     *
     * @param preempts whether the other host takes over from a MASTER with a lower priority
     * @return an explanation if they cannot, or empty if they can or if no tracker has a weight
     */
    public Optional<String> neverFallsBelow(String host, PriorityRange other, String otherHost, boolean preempts) {
        int lowest = priorityWith(weight -> weight < 0);
        if (weights.stream().allMatch(weight -> weight == 0) || (preempts && lowest < other.highest())) {
            return Optional.empty();
        }
        return Optional.of(
                preempts
                        ? host + " still has priority " + lowest + " when all its checks fail, and " + otherHost
                                + " has " + other.highest()
                        : "a weight only changes the priority, and " + otherHost + " does not preempt");
    }

    /** Returns the priority with the selected weights applied. Weights do not affect the address owner. */
    private int priorityWith(IntPredicate weightFilter) {
        return base == 255
                ? base
                : Math.clamp(
                        base
                                + weights.stream()
                                        .mapToInt(Integer::intValue)
                                        .filter(weightFilter)
                                        .sum(),
                        1,
                        254);
    }
}
