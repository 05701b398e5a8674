package dev.holdfast.lab.shop;

import java.util.Locale;

/** A failure that the shop suffers. The catalog always runs on a lost host, so that Holdfast has reason to recover. */
public enum ShopEvent {
    /** Two of three managers lose power, including the one with the Redis volume. */
    TWO_OFF,
    /** A network partition separates one manager and the gateway from the other two managers, which run Redis. */
    PARTITION;

    /** Returns the event's name on the command line. */
    public String key() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    @Override
    public String toString() {
        return key();
    }
}
