package dev.holdfast.swarm.core.cluster;

/**
 * The result of probing another manager's Raft port over TCP. It distinguishes a manager that is down from one
 * that may be running behind a firewall.
 */
public enum ProbeOutcome {
    /** The port accepts connections. */
    ANSWERS,
    /** No process listens on the port, or the host is down. */
    SILENT,
    /** A firewall or a route seems to block the connection, so the manager may be running. */
    HIDDEN
}
