package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.net.IpAddress;

/**
 * An address on an interface of this host.
 *
 * @param flags the IFA_F_* flags
 * @param scope the RT_SCOPE_* value
 * @param protocol identifies the program that added the address (IFA_PROTO), or 0 if that is unknown; see {@link
 *     AddressOwnership}
 */
public record HostAddress(int ifindex, IpAddress address, int prefixLength, int flags, int scope, int protocol) {
    /** The {@link #protocol} of the addresses that Holdfast adds. */
    public static final int HOLDFAST = 112;

    /** For IPv4, the address is not the primary one of its subnet. For IPv6, it is a temporary address. */
    public static final int IFA_F_SECONDARY = 0x01;

    public static final int IFA_F_NODAD = 0x02;
    public static final int IFA_F_DADFAILED = 0x08;
    public static final int IFA_F_TENTATIVE = 0x40;
    public static final int IFA_F_PERMANENT = 0x80;
    public static final int IFA_F_NOPREFIXROUTE = 0x200;

    /** Returns whether both are the same entry in the kernel's table, regardless of their flags. */
    public boolean sameEntry(HostAddress other) {
        return ifindex == other.ifindex && prefixLength == other.prefixLength && address.equals(other.address);
    }

    /**
     * Returns whether Holdfast added the address, possibly in an earlier run, and no other program has taken it over.
     * All other addresses are the host's own. Holdfast never changes their lifetime, and the address owner never
     * removes them.
     */
    public boolean isManaged() {
        return protocol == HOLDFAST;
    }

    /** Returns whether its lifetime is infinite. */
    public boolean isPermanent() {
        return (flags & IFA_F_PERMANENT) != 0;
    }

    /** Returns whether duplicate address detection found it on another host. It then stays unusable. */
    public boolean isDadFailed() {
        return (flags & IFA_F_DADFAILED) != 0;
    }

    /** Returns whether it can be a source address: duplicate address detection has succeeded. */
    public boolean isUsable() {
        return (flags & (IFA_F_TENTATIVE | IFA_F_DADFAILED)) == 0;
    }

    @Override
    public String toString() {
        return address + "/" + prefixLength;
    }
}
