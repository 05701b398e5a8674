package dev.holdfast.swarm.managers;

import dev.holdfast.swarm.Labelled;

/** {@code swarm.managers.mode}. */
public enum MaintenanceMode implements Labelled {
    /** Never promotes and never demotes. The default. */
    OFF,
    /** Reports what {@link #ON} would do. */
    OBSERVE,
    /** Keeps the number of managers. */
    ON
}
