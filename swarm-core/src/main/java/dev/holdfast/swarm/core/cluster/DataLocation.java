package dev.holdfast.swarm.core.cluster;

/** Where a mount keeps its data. For several mounts, the last constant that applies to any of them counts. */
public enum DataLocation {
    /** The mount holds nothing that the next task needs, such as a socket or an unnamed volume. */
    NONE,
    /** The data is on storage that other hosts reach too. */
    SHARED,
    /** The data is on a disk of one host. */
    LOCAL
}
