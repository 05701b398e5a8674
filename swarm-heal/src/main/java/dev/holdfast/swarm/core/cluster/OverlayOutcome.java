package dev.holdfast.swarm.core.cluster;

/** The result of exchanging test packets between two hosts on the UDP port of the overlay networks (VXLAN). */
public enum OverlayOutcome {
    /** Small and large packets arrive in both directions. */
    ARRIVES,
    /** Small packets arrive, but those of the interface's MTU do not, in at least one direction. */
    LARGE_LOST,
    /** No packet arrives, in at least one direction. */
    LOST,
    /** The test could not run, for example because the overlay networks use a separate data path address. */
    UNTESTED,
    /** A result is missing, or the two hosts do not agree yet. */
    PENDING
}
