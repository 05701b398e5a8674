package dev.holdfast.swarm.core.cluster;

/** What became of the test packets that two hosts sent each other at the UDP port of the overlay networks (VXLAN). */
public enum OverlayOutcome {
    ARRIVES,
    /** Small packets arrive, but those of the interface's MTU do not, in at least one direction. */
    LARGE_LOST,
    /** No packet arrives, in at least one direction. */
    LOST,
    /** The test could not run, for example because the overlay networks use an address of their own. */
    UNTESTED,
    /** A result is missing, or the two hosts do not agree yet. */
    PENDING
}
