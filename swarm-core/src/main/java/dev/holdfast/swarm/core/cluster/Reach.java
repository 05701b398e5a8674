package dev.holdfast.swarm.core.cluster;

/** What came of a connection to a manager. */
public enum Reach {
    /** The port accepts connections. */
    ANSWERS,
    /** Nobody listens there, or there is no such host. */
    SILENT,
    /** A firewall or a route seems to block the connection, so the manager may be running. */
    HIDDEN
}
