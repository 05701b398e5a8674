package dev.holdfast.vrrp.engine.spec;

/**
 * How a MASTER answers the advertisements of another one; see {@link dev.holdfast.vrrp.fsm.RouterSettings}.
 *
 * @param lowerPriorityNoAdvert one that loses against it gets no advertisement back
 * @param higherPrioritySendAdvert one that wins gets a last advertisement
 */
public record RivalPolicy(boolean lowerPriorityNoAdvert, boolean higherPrioritySendAdvert) {
    /** Answers every other MASTER, also one that wins. */
    public static final RivalPolicy USUAL = new RivalPolicy(false, true);
}
