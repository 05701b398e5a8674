package dev.holdfast.vrrp.engine.status;

import dev.holdfast.vrrp.net.IpAddress;
import java.time.Instant;

/**
 * Another host is using a VIP while this one is MASTER, so clients alternate between the two. The usual cause is a
 * firewall that drops IP protocol 112, which keeps the hosts from receiving each other's advertisements.
 *
 * @param address the VIP
 * @param mac the other host's MAC address, for example {@code 02:00:0a:4d:00:0d}
 * @param since when the other host first claimed the VIP
 */
public record VipConflict(IpAddress address, String mac, Instant since) {
    /** The recommended action, for the log and the status. */
    public static final String ADVICE = "check for a firewall that drops IP protocol 112 (VRRP) between the two"
            + " hosts, for different virtual router IDs or passwords, and for a device that uses the VIP as its own"
            + " address";

    @Override
    public String toString() {
        return address + " is also in use by " + mac;
    }
}
