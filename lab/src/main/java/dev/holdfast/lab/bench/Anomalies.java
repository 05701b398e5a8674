package dev.holdfast.lab.bench;

/**
 * What must not happen while nothing is wrong with the network.
 *
 * @param taken how often an instance of the lower priority became MASTER
 * @param left how often an instance of the higher priority stopped being MASTER, or could not become it
 */
record Anomalies(int taken, int left) {
    static Anomalies of(Running high, Running low) {
        return new Anomalies(low.timesEntered("MASTER"), high.timesEntered("BACKUP") + high.timesEntered("FAULT"));
    }

    Anomalies minus(Anomalies earlier) {
        return new Anomalies(taken - earlier.taken, left - earlier.left);
    }
}
