package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.Labelled;

/** The maintenance tasks, in the order in which they run. */
public enum MaintenanceTask implements Labelled {
    /** A locked Swarm is opened. */
    UNLOCK,
    /** A manager that dropped out leaves and joins again. */
    REJOIN,
    /** Fresh hosts become one Swarm. */
    BOOTSTRAP,
    /** The number of managers is kept. */
    MANAGERS,
    /** Old entries of rejoined nodes are removed. */
    OLD_ENTRIES,
    /** Tasks move back to a host that has returned. */
    REBALANCE,
    /** A task that must not run twice is frozen while this host is cut off. */
    ONCE
}
