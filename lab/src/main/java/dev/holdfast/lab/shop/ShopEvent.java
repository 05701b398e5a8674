package dev.holdfast.lab.shop;

import java.util.Locale;

/** What happens to the shop. The catalog runs on a host that is lost, so a heal is worth it. */
public enum ShopEvent {
    /** Two of three managers lose power. One has the data of Redis. */
    TWO_OFF,
    /** One manager and the gateway are parted from the majority. That has Redis. */
    PARTITION;

    /** Its name on the command line. */
    public String key() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    @Override
    public String toString() {
        return key();
    }
}
