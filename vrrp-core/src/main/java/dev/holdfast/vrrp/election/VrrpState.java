package dev.holdfast.vrrp.election;

/** The states of a virtual router: those of RFC 9568 section 6.4, and keepalived's FAULT. */
public enum VrrpState {
    /** The router has not started yet, or has stopped. */
    INIT(0),
    /** The router listens for advertisements, and takes over when they stop. */
    BACKUP(1),
    /** The router owns the VIPs and sends advertisements. */
    MASTER(2),
    /** A tracker or the interface has failed. The router has no VIPs, and does not take over. */
    FAULT(3);

    private final int code;

    VrrpState(int code) {
        this.code = code;
    }

    /** Returns the state's value in the metric {@code holdfast_vrrp_state}. */
    public int code() {
        return code;
    }
}
