package dev.holdfast.lab;

import java.util.Locale;

/** Uses nftables on a lab host to drop inbound or outbound VRRP packets, over both IPv4 and IPv6. */
final class Firewall {
    private static final String TABLE = "lab_faults";

    private Firewall() {}

    /** The direction in which VRRP is dropped. The names are those of the netfilter hooks. */
    enum Direction {
        /** Drops received packets, which the sender cannot detect. */
        INPUT,
        /** Drops the host's own packets, so that sending fails with an error. */
        OUTPUT
    }

    /** Drops protocol 112 from now on, in addition to what was dropped before. */
    static void drop(Host host, Direction direction) {
        String hook = direction.name().toLowerCase(Locale.ROOT);
        host.exec(
                "nft",
                "add table inet %s; add chain inet %s %s { type filter hook %s priority 0 ; }; "
                                .formatted(TABLE, TABLE, hook, hook)
                        + "add rule inet %s %s meta l4proto 112 drop".formatted(TABLE, hook));
    }

    /** Removes all rules that {@link #drop} has added. */
    static void open(Host host) {
        host.exec("nft", "delete table inet " + TABLE);
    }
}
