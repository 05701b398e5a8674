package dev.holdfast.swarm.core.cluster;

import dev.holdfast.swarm.core.reason.LabeledEnum;

/** The current or desired state of a Swarm task. Docker's own states come first, in lifecycle order. */
public enum TaskState implements LabeledEnum {
    NEW,
    ALLOCATED,
    PENDING,
    ASSIGNED,
    ACCEPTED,
    PREPARING,
    READY,
    STARTING,
    RUNNING,
    COMPLETE,
    SHUTDOWN,
    FAILED,
    REJECTED,
    REMOVE,
    ORPHANED,
    /** Holdfast's own state for a task that is waiting for a restart delay of a minute or more to elapse. */
    WAITING,
    /** Docker reported no value, or one that this version of Holdfast does not know. */
    UNKNOWN
}
