package dev.holdfast.vrrp.policy;

import java.util.Collection;
import java.util.List;

/**
 * The combined result of an instance's trackers.
 *
 * @param priority 1..255, what its advertisements carry
 * @param faults what keeps it in FAULT, as text, such as a tracker's name; empty if there is no fault
 * @param inDoubt whether the host may be unable to serve, for example until all trackers have a first result. It then does not preempt
 */
public record EffectivePriority(int priority, List<String> faults, boolean inDoubt) {
    private static final int OWNER = 255;
    private static final int LOWEST = 1;
    private static final int HIGHEST_NON_OWNER = 254;

    /** All trackers have a result. */
    public EffectivePriority(int priority, List<String> faults) {
        this(priority, faults, false);
    }

    /** @throws IllegalArgumentException if the priority is not within 1..255 */
    public EffectivePriority {
        if (priority < LOWEST || priority > OWNER) {
            throw new IllegalArgumentException("priority must be 1..255, not " + priority);
        }
        faults = List.copyOf(faults);
    }

    /**
     * Adds up the weights, as keepalived does: the sum is clamped to 1..254, because 0 means resignation and 255 the
     * owner. The owner's 255 never changes, but a failed tracker without a weight is still a fault.
     *
     * @param base the configured priority, 1..255
     * @param trackers all trackers of the instance
     */
    public static EffectivePriority of(int base, Collection<TrackerState> trackers) {
        List<String> faults = trackers.stream()
                .filter(TrackerState::isFault)
                .map(TrackerState::name)
                .toList();
        if (base == OWNER) {
            return new EffectivePriority(OWNER, faults);
        }
        int sum = base + trackers.stream().mapToInt(TrackerState::contribution).sum();
        return new EffectivePriority(Math.clamp(sum, LOWEST, HIGHEST_NON_OWNER), faults);
    }

    /**
     * The current result of one tracker (a script, an interface, a file) for an instance.
     *
     * @param name shown as the reason of a fault
     * @param weight -254..254; 0: a failure is a fault
     * @param reverse as in keepalived: a fault when up instead of when down; a weight applies in the same case, with the
     *     opposite sign
     * @param up whether the tracked thing is healthy
     */
    public record TrackerState(String name, int weight, boolean reverse, boolean up) {
        /** The largest weight in either direction. */
        public static final int MAX_WEIGHT = 254;

        /** @throws IllegalArgumentException if the weight is not within -254..254 */
        public TrackerState {
            if (Math.abs(weight) > MAX_WEIGHT) {
                throw new IllegalArgumentException("weight must be -254..254, not " + weight);
            }
        }

        /** Whether this tracker alone keeps its instance in FAULT. */
        public boolean isFault() {
            return weight == 0 && up == reverse;
        }

        /** What it adds to the priority now, negative or positive: a positive weight counts while up, a negative while down. */
        public int contribution() {
            int applied = up == (weight > 0) ? weight : 0;
            return reverse ? -applied : applied;
        }
    }
}
