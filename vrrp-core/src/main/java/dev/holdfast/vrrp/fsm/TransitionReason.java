package dev.holdfast.vrrp.fsm;

/** Why a virtual router changed its state; shared by log line, status and tests. */
public enum TransitionReason {
    STARTED("started"),
    ADDRESS_OWNER("priority 255: this host owns the addresses"),
    MASTER_DOWN("no advertisement within Master_Down_Interval"),
    MASTER_RESIGNED("the MASTER resigned with priority 0"),
    PREEMPTED_LOWER_PRIORITY("the previous MASTER had a lower priority"),
    HIGHER_PRIORITY("an advertisement with a higher priority"),
    HIGHER_ADDRESS("an advertisement with the same priority from a higher address"),
    HANDED_OVER("handed over on request; this host does not preempt the new MASTER"),
    NOT_HEARD("another MASTER, and this host can't send advertisements; it does not preempt until it can"),
    STALLED("this host slept for longer than Master_Down_Interval"),
    INTERFACE_DOWN("the interface is down, missing or without an address"),
    TRACKER_FAILED("a tracker failed"),
    SYNC_GROUP("another member of the sync group left its state"),
    FAULT_CLEARED("the fault is cleared"),
    STOPPED("stopped");

    private final String text;

    TransitionReason(String text) {
        this.text = text;
    }

    /** The reason in words, for the log line after the transition. */
    public String text() {
        return text;
    }
}
