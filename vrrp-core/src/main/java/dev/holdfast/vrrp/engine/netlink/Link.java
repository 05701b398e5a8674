package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.net.MacAddress;
import org.jspecify.annotations.Nullable;

/**
 * A network interface.
 *
 * @param index the kernel's interface index, which changes if the interface is recreated
 * @param name for example {@code eth0}
 * @param flags IFF_* of netdevice(7)
 * @param mac the MAC address in the lower 48 bits; 0 if the link has none
 * @param macvlan its macvlan attributes; null for other links
 */
public record Link(
        int index,
        String name,
        int flags,
        long mac,
        @Nullable Macvlan macvlan) {
    public static final int IFF_UP = 0x1;
    public static final int IFF_RUNNING = 0x40;
    public static final int IFF_LOWER_UP = 0x10000;

    /**
     * The attributes of a macvlan, which is a virtual interface with its own MAC address on top of a parent interface.
     *
     * @param base the index of the parent link
     * @param mode the macvlan mode, see {@link #BRIDGE}
     * @param alias the link's alias; may be empty
     */
    public record Macvlan(int base, int mode, String alias) {
        /** MACVLAN_MODE_BRIDGE, in which frames from another host with the same MAC address still reach the parent. */
        public static final int BRIDGE = 4;
    }

    /** Creates a link that is not a macvlan. */
    public Link(int index, String name, int flags, long mac) {
        this(index, name, flags, mac, null);
    }

    /** Returns a copy that is administratively up or down. */
    public Link withUp(boolean up) {
        return new Link(index, name, up ? flags | IFF_UP : flags & ~IFF_UP, mac, macvlan);
    }

    /** Returns a copy with a new alias, if this link is a macvlan. */
    public Link withAlias(String alias) {
        return macvlan == null
                ? this
                : new Link(index, name, flags, mac, new Macvlan(macvlan.base(), macvlan.mode(), alias));
    }

    /** Returns whether the link is administratively up. */
    public boolean isUp() {
        return (flags & IFF_UP) != 0;
    }

    /** Returns whether the link is operational and has a carrier. */
    public boolean hasCarrier() {
        return (flags & IFF_RUNNING) != 0 && (flags & IFF_LOWER_UP) != 0;
    }

    /** Returns the MAC address in network order. */
    public byte[] macBytes() {
        return MacAddress.toBytes(mac);
    }
}
