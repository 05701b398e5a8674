package dev.holdfast.lab.shop;

import java.util.Locale;

/** What happens to the shop. The catalog runs on a host that is lost, so a heal is worth it. */
public enum ShopEvent {
    /** Two of three managers lose power. One has the data of Redis. */
    TWO_OFF,
    /** One manager and the gateway are parted from the majority. That has Redis, makes a secret and changes a service. */
    PARTITION,
    /** Two managers lose power. Redis is on the third, and a worker could take it. */
    WORKER,
    /** All lose power, and come back together. */
    ALL_OFF,
    /** One host after the other is shut down and started. */
    ROLLING_REBOOT,
    /** As {@link #TWO_OFF}, and the agent is killed as soon as its force has reached the engine. */
    AGENT_KILLED,
    /** The same during {@link #WORKER}, where the fewest seconds are left. */
    AGENT_KILLED_WORKER;

    /** Its name on the command line. */
    public String key() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    @Override
    public String toString() {
        return key();
    }

    boolean hasWorker() {
        return this == WORKER || this == AGENT_KILLED_WORKER;
    }

    boolean needsForce() {
        return this != ALL_OFF && this != ROLLING_REBOOT;
    }
}
