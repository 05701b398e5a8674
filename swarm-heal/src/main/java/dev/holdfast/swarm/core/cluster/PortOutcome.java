package dev.holdfast.swarm.core.cluster;

/** The result of probing a published TCP port. If several probes disagree, the constant that is declared first wins. */
public enum PortOutcome {
    /**
     * The connection ended at the placeholder: the socket that Docker opens to reserve an ingress port, and never
     * accepts connections on ({@code plumbIngressPortsProxy} in Moby). A firewall rule normally redirects connections
     * past that socket, so this outcome means that the rule is missing and clients hang. Only the port's own host can
     * detect this.
     */
    PLACEHOLDER,
    /** A connection succeeded, but only after another had failed. */
    LOSSY,
    /**
     * The first connection succeeded. This takes precedence over the failures below, because a failure that only one of
     * the probing hosts sees may be that host's own fault.
     */
    OPEN,
    /** The connections were refused, for example because no program is listening. */
    REFUSED,
    /** The connections timed out, for example because the host does not forward the packets. */
    SILENT;

    /** Returns whether at least some clients get through. */
    public boolean answers() {
        return this == OPEN || this == LOSSY;
    }
}
