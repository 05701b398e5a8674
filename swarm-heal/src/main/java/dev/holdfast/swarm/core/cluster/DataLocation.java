package dev.holdfast.swarm.core.cluster;

/**
 * Where a mount stores its data, which decides whether a task can move to another host without losing it. The
 * constants are ordered from least to most restrictive, and a task with several mounts takes the maximum.
 */
public enum DataLocation {
    /** The mount holds nothing that the next task needs, such as a socket or an anonymous volume. */
    NONE,
    /** The data is on storage that other hosts reach too. */
    SHARED,
    /** The data is on a disk of one host. */
    LOCAL
}
