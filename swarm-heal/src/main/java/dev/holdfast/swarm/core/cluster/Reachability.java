package dev.holdfast.swarm.core.cluster;

import dev.holdfast.swarm.core.reason.LabeledEnum;

/** Whether the Raft leader can reach a manager, from {@code ManagerStatus.Reachability} in Docker's API. */
public enum Reachability implements LabeledEnum {
    REACHABLE,
    UNREACHABLE,
    /** Docker reported {@code unknown}, or a value that this version of Holdfast does not know. */
    UNKNOWN
}
