package dev.holdfast.vrrp.election;

/** The reason for a virtual router's state change, as it appears in the log and the status. */
public enum TransitionReason {
    STARTED("started"),
    ADDRESS_OWNER("this host is the address owner (priority 255)"),
    MASTER_DOWN("no advertisement within Master_Down_Interval"),
    MASTER_RESIGNED("the MASTER resigned with priority 0"),
    PREEMPTED_LOWER_PRIORITY("the previous MASTER had a lower priority"),
    HIGHER_PRIORITY("another MASTER has a higher priority"),
    HIGHER_ADDRESS("another MASTER has the same priority and a higher address"),
    HANDED_OVER("handed over on request; this host does not preempt the new MASTER"),
    NOT_HEARD("this host cannot send advertisements, so it yields to the other MASTER until it can"),
    STALLED("this host stalled for longer than Master_Down_Interval"),
    INTERFACE_DOWN("the interface is down, missing or without an address"),
    TRACKER_FAILED("a tracker failed"),
    SYNC_GROUP("another member of the sync group changed its state"),
    FAULT_CLEARED("the fault has cleared"),
    STOPPED("stopped");

    private final String text;

    TransitionReason(String text) {
        this.text = text;
    }

    /** Returns the description that follows the transition in a log message. */
    public String text() {
        return text;
    }
}
