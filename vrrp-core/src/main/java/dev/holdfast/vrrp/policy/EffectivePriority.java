package dev.holdfast.vrrp.policy;

import java.util.Collection;
import java.util.List;

/**
 * The combined result of an instance's trackers.
 *
 * @param priority the priority to advertise, 1..255
 * @param faults the reasons that keep the instance in FAULT, such as the names of failed trackers
 * @param inDoubt whether the host may be unable to serve clients, for example because a tracker has no result yet. The
 *     instance does not preempt while this is set
 */
public record EffectivePriority(int priority, List<String> faults, boolean inDoubt) {
    private static final int OWNER = 255;
    private static final int LOWEST = 1;
    private static final int HIGHEST_NON_OWNER = 254;

    /** Creates a result that is not in doubt. */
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
     * Adds the trackers' weights to the priority, as keepalived does. The sum is clamped to 1..254, because 0 means
     * resignation and 255 marks the address owner. Weights do not affect the address owner, but faults do.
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
     * The current state of one of an instance's trackers, such as a script or an interface.
     *
     * @param name the name to report if the tracker causes a fault
     * @param weight -254..254, where 0 means that a failure causes a fault
     * @param reverse keepalived's {@code reverse} option, which causes a fault on success instead of on failure, or
     *     negates the weight's contribution
     * @param up whether the check succeeds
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

        /** Returns whether this tracker alone keeps its instance in FAULT. */
        public boolean isFault() {
            return weight == 0 && up == reverse;
        }

        /**
         * Returns what the tracker adds to the priority. A positive weight applies while the tracker is up, and a
         * negative one while it is down.
         */
        public int contribution() {
            int applied = up == (weight > 0) ? weight : 0;
            return reverse ? -applied : applied;
        }
    }
}
