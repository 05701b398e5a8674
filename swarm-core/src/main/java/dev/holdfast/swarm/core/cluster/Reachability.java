package dev.holdfast.swarm.core.cluster;

import dev.holdfast.swarm.core.reason.LabelledEnum;

/** Whether the Raft leader can reach a manager, from {@code ManagerStatus.Reachability} in Docker's API. */
public enum Reachability implements LabelledEnum {
    REACHABLE,
    UNREACHABLE,
    /** Docker reported {@code unknown}, or a value that this version of Holdfast does not know. */
    UNKNOWN
}
