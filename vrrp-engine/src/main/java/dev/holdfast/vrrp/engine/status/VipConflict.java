package dev.holdfast.vrrp.engine.status;

import dev.holdfast.vrrp.net.IpAddress;
import java.time.Instant;

/**
 * Another host answers for a virtual address while this one is MASTER: both hold it, and the neighbors switch between
 * them. The usual cause is a firewall that drops protocol 112, so that the two don't hear each other's advertisements.
 *
 * @param address the virtual address
 * @param mac the other's Ethernet address, {@code 02:00:0a:4d:00:0d}
 * @param since when its first claim was seen (wall clock)
 */
public record VipConflict(IpAddress address, String mac, Instant since) {
    /** What to do about it, for log and status. */
    public static final String ADVICE = "check for a firewall that drops IP protocol 112 (VRRP) between the two"
            + " hosts, for different virtual router IDs or passwords, and for a device that uses the VIP as its own"
            + " address";

    @Override
    public String toString() {
        return address + " is also in use by " + mac;
    }
}
