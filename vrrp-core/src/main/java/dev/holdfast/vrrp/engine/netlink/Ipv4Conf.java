package dev.holdfast.vrrp.engine.netlink;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;

/** A per-interface IPv4 setting from /proc/sys/net/ipv4/conf, as described in the kernel's ip-sysctl documentation. */
public enum Ipv4Conf {
    /** Reverse path filtering: 0 is off, 1 is strict, and 2 is loose. */
    RP_FILTER(8),
    /** The source addresses that ARP requests may use: 0 allows any, and 2 only those of the interface. */
    ARP_ANNOUNCE(18),
    /** The addresses for which ARP requests are answered: 0 means all, and 1 only those of the interface. */
    ARP_IGNORE(19),
    /** Whether a secondary address is promoted (1) or removed (0) when the primary address of its subnet is removed. */
    PROMOTE_SECONDARIES(20);

    private static final Path IPV4 = Path.of("/proc/sys/net/ipv4/conf");

    private final int number;

    Ipv4Conf(int number) {
        this.number = number;
    }

    /** IPV4_DEVCONF_* of linux/ip.h. */
    int number() {
        return number;
    }

    /** Returns an interface's current value, or 0 if it cannot be read. */
    public int read(String interfaceName) {
        try {
            // procfs is in memory, so this does not block.
            return Integer.parseInt(
                    Files.readString(IPV4.resolve(interfaceName).resolve(name().toLowerCase(Locale.ROOT)))
                            .strip());
        } catch (IOException | NumberFormatException e) {
            return 0;
        }
    }
}
