package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.net.IpAddress;

/**
 * An address on an interface of this host.
 *
 * @param ifindex the interface
 * @param address the address
 * @param prefixLength its prefix length
 * @param flags IFA_F_*
 * @param scope RT_SCOPE_*
 * @param protocol who put it there (IFA_PROTO), 0 if unknown; {@link #HOLDFAST} also on a kernel that does not keep it, see
 *     {@link AddressOwnership}
 */
public record HostAddress(int ifindex, IpAddress address, int prefixLength, int flags, int scope, int protocol) {
    /** IFA_PROTO of the addresses that we add: how a later run knows what an earlier one left behind. */
    public static final int HOLDFAST = 112;

    /** Over IPv4 not the first one of its subnet; over IPv6 a temporary one. */
    public static final int IFA_F_SECONDARY = 0x01;

    public static final int IFA_F_NODAD = 0x02;
    public static final int IFA_F_DADFAILED = 0x08;
    public static final int IFA_F_TENTATIVE = 0x40;
    public static final int IFA_F_PERMANENT = 0x80;
    public static final int IFA_F_NOPREFIXROUTE = 0x200;

    /** Whether it is the same entry of the kernel's table, whatever its flags are. */
    public boolean sameEntry(HostAddress other) {
        return ifindex == other.ifindex && prefixLength == other.prefixLength && address.equals(other.address);
    }

    /**
     * Whether we added it, in this run or an earlier one, and nobody has made it its own since. All others are the host's: their
     * lifetime is never changed, and an owner (priority 255) leaves them where they are.
     */
    public boolean isManaged() {
        return protocol == HOLDFAST;
    }

    /** Whether its lifetime is infinite. */
    public boolean isPermanent() {
        return (flags & IFA_F_PERMANENT) != 0;
    }

    /** Whether duplicate address detection found it on another host. It then stays unusable. */
    public boolean isDadFailed() {
        return (flags & IFA_F_DADFAILED) != 0;
    }

    /** Whether it can be a source address: duplicate address detection has succeeded. */
    public boolean isUsable() {
        return (flags & (IFA_F_TENTATIVE | IFA_F_DADFAILED)) == 0;
    }

    @Override
    public String toString() {
        return address + "/" + prefixLength;
    }
}
