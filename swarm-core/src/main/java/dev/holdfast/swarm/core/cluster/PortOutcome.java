package dev.holdfast.swarm.core.cluster;

/** What a probe of a published TCP port has met. If several probes disagree, the constant that is declared first counts. */
public enum PortOutcome {
    /**
     * The connection ends at the socket with which Docker reserves the port, and which it never reads. Docker's firewall
     * rule for the port is gone, so clients hang. Only the port's own host can detect this.
     */
    PLACEHOLDER,
    /** A connection succeeded, but only after another had failed. */
    LOSSY,
    /** The first connection succeeded. This outranks the failures below, because the other prober may be at fault. */
    OPEN,
    /** The connections were refused, as when no program listens. */
    REFUSED,
    /** Nothing came back, as when a host does not forward the packets. */
    SILENT;

    /** Returns whether at least some clients get through. */
    public boolean answers() {
        return this == OPEN || this == LOSSY;
    }
}
