package dev.holdfast.lab.bench;

/**
 * Counts the state transitions that should never happen while the network is healthy.
 *
 * @param taken how often a lower-priority instance became MASTER
 * @param left how often a higher-priority instance entered BACKUP or FAULT
 */
record Anomalies(int taken, int left) {
    static Anomalies of(Running high, Running low) {
        return new Anomalies(low.timesEntered("MASTER"), high.timesEntered("BACKUP") + high.timesEntered("FAULT"));
    }

    Anomalies minus(Anomalies earlier) {
        return new Anomalies(taken - earlier.taken, left - earlier.left);
    }
}
