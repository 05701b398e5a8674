package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and parses the rtnetlink(7) messages that add, renew, remove and list addresses. Their body begins with:
 *
 * <pre>
 * ifaddrmsg: u8 family | u8 prefix length | u8 flags | u8 scope | u32 index
 * </pre>
 */
public final class AddressCodec {
    private static final int IFADDRMSG_BYTES = 8;
    private static final int PREFIX_LENGTH_OFFSET = 1;
    private static final int FLAGS_OFFSET = 2;
    private static final int SCOPE_OFFSET = 3;
    private static final int INDEX_OFFSET = 4;

    static final int RTM_NEWADDR = 20;
    static final int RTM_DELADDR = 21;
    private static final int RTM_GETADDR = 22;

    private static final int IFA_ADDRESS = 1;
    private static final int IFA_LOCAL = 2;
    private static final int IFA_LABEL = 3;
    private static final int IFA_BROADCAST = 4;
    private static final int IFA_CACHEINFO = 6;
    private static final int IFA_FLAGS = 8;
    private static final int IFA_RT_PRIORITY = 9;
    private static final int IFA_PROTO = 11;
    private static final int IFA_CACHEINFO_BYTES = 16;
    private static final int INFINITE_LIFETIME = -1;

    /** The address flags that a request may set. The kernel manages the others. */
    private static final int OUR_FLAGS = HostAddress.IFA_F_NODAD | HostAddress.IFA_F_NOPREFIXROUTE;

    private AddressCodec() {}

    /** Appends the request for all addresses of both families. */
    public static void getAddresses(ByteBuffer out, int sequence) {
        int start = NetlinkCodec.beginMessage(
                out, RTM_GETADDR, NetlinkCodec.NLM_F_REQUEST | NetlinkCodec.NLM_F_DUMP, sequence);
        out.put((byte) Linux.AF_UNSPEC).put((byte) 0).put((byte) 0).put((byte) 0);
        out.putInt(0);
        NetlinkCodec.endMessage(out, start);
    }

    /** Appends the request to add an address. A VIP gets the marker that {@link AddressOwnership} describes. */
    public static void addAddress(ByteBuffer out, int sequence, AddressRequest address) {
        int start = NetlinkCodec.beginMessage(
                out,
                RTM_NEWADDR,
                NetlinkCodec.NLM_F_REQUEST
                        | NetlinkCodec.NLM_F_ACK
                        | NetlinkCodec.NLM_F_CREATE
                        | NetlinkCodec.NLM_F_EXCL,
                sequence);
        putRequestBody(out, address);
        NetlinkCodec.endMessage(out, start);
    }

    /** Appends the request to restart the lifetime of an address; its other attributes stay. */
    public static void renewAddress(ByteBuffer out, int sequence, AddressRequest address) {
        int start = NetlinkCodec.beginMessage(
                out,
                RTM_NEWADDR,
                NetlinkCodec.NLM_F_REQUEST | NetlinkCodec.NLM_F_ACK | NetlinkCodec.NLM_F_REPLACE,
                sequence);
        putRequestBody(out, address);
        NetlinkCodec.endMessage(out, start);
    }

    private static void putRequestBody(ByteBuffer out, AddressRequest address) {
        HostAddress entry = address.entry();
        putAddress(out, entry.ifindex(), entry.address(), entry.prefixLength(), entry.scope());
        putFlagsAndMarker(out, entry);
        address.label().ifPresent(label -> NetlinkCodec.putStringAttribute(out, IFA_LABEL, label));
        address.broadcast().ifPresent(broadcast -> NetlinkCodec.putAddressAttribute(out, IFA_BROADCAST, broadcast));
        int lifetime = address.lifetimeSeconds() == 0 ? INFINITE_LIFETIME : address.lifetimeSeconds();
        NetlinkCodec.putAttributeHeader(out, IFA_CACHEINFO, IFA_CACHEINFO_BYTES);
        // The preferred lifetime equals the valid one, or the address would become deprecated between renewals.
        int preferredLifetime = address.deprecated() ? 0 : lifetime;
        out.putInt(preferredLifetime).putInt(lifetime);
        out.putInt(0).putInt(0); // The creation and update times, which the kernel sets.
    }

    /** Appends the address flags and, unless the address is the host's own, its {@link AddressOwnership} marker. */
    private static void putFlagsAndMarker(ByteBuffer out, HostAddress entry) {
        int flags = entry.flags() & OUR_FLAGS;
        if (!entry.isManaged()) {
            NetlinkCodec.putIntAttribute(out, IFA_FLAGS, flags);
        } else if (AddressOwnership.KERNEL_KEEPS_PROTOCOL) {
            NetlinkCodec.putIntAttribute(out, IFA_FLAGS, flags);
            NetlinkCodec.putByteAttribute(out, IFA_PROTO, HostAddress.HOLDFAST);
        } else if (entry.address().family() == IpFamily.IPV4) {
            NetlinkCodec.putIntAttribute(out, IFA_FLAGS, flags | AddressOwnership.IPV4_MARKER_FLAG);
        } else {
            NetlinkCodec.putIntAttribute(out, IFA_FLAGS, flags);
            NetlinkCodec.putIntAttribute(out, IFA_RT_PRIORITY, AddressOwnership.IPV6_MARKER_METRIC);
        }
    }

    /** Appends the request to remove an address. */
    public static void removeAddress(ByteBuffer out, int sequence, int ifindex, IpAddress address, int prefixLength) {
        int start = NetlinkCodec.beginMessage(
                out, RTM_DELADDR, NetlinkCodec.NLM_F_REQUEST | NetlinkCodec.NLM_F_ACK, sequence);
        putAddress(out, ifindex, address, prefixLength, 0);
        NetlinkCodec.endMessage(out, start);
    }

    private static void putAddress(ByteBuffer out, int ifindex, IpAddress address, int prefixLength, int scope) {
        boolean ipv6 = address.family() == IpFamily.IPV6;
        out.put((byte) (ipv6 ? Linux.AF_INET6 : Linux.AF_INET));
        out.put((byte) prefixLength);
        out.put((byte) (ipv6 ? HostAddress.IFA_F_NODAD : 0));
        out.put((byte) scope);
        out.putInt(ifindex);
        NetlinkCodec.putAddressAttribute(out, IFA_ADDRESS, address);
        NetlinkCodec.putAddressAttribute(out, IFA_LOCAL, address);
    }

    /** Returns whether the message is about an address that is neither IPv4 nor IPv6, such as MCTP or DECnet. */
    static boolean isOtherFamily(ByteBuffer in, int body, int end) {
        return end - body >= IFADDRMSG_BYTES && addressBytes(in, body) == 0;
    }

    /** Returns the size of an address in the message's family, or 0 if that is neither IPv4 nor IPv6. */
    private static int addressBytes(ByteBuffer in, int body) {
        return switch (Byte.toUnsignedInt(in.get(body))) {
            case Linux.AF_INET -> IpFamily.IPV4.addressBytes();
            case Linux.AF_INET6 -> IpFamily.IPV6.addressBytes();
            default -> 0;
        };
    }

    /** Parses RTM_NEWADDR or RTM_DELADDR, and returns null if the message is malformed. */
    static @Nullable NetlinkMessage readAddressChange(ByteBuffer in, int type, int body, int end) {
        int header = body - NetlinkCodec.HEADER_BYTES;
        int port = in.getInt(header + NetlinkCodec.PORT_OFFSET);
        HostAddress address = readAddress(in, body, end);
        if (address == null) {
            return null;
        }
        return type == RTM_NEWADDR
                ? new NetlinkMessage.NewAddress(address)
                : new NetlinkMessage.AddressGone(address, port);
    }

    private static @Nullable HostAddress readAddress(ByteBuffer in, int body, int end) {
        if (end - body < IFADDRMSG_BYTES) {
            return null;
        }
        int attributes = body + IFADDRMSG_BYTES;
        int bytes = addressBytes(in, body);
        if (bytes == 0) {
            return null;
        }
        // On a point-to-point link, IFA_ADDRESS is the remote end. IFA_LOCAL, if present, is always the local one.
        int at = NetlinkCodec.findAttribute(in, attributes, end, IFA_LOCAL);
        if (at < 0) {
            at = NetlinkCodec.findAttribute(in, attributes, end, IFA_ADDRESS);
        }
        if (at < 0 || NetlinkCodec.valueLength(in, at) != bytes) {
            return null;
        }
        byte[] address = new byte[bytes];
        in.get(NetlinkCodec.valueStart(at), address);
        IpAddress ip = IpAddress.of(address);
        // Over IPv4 this flag marks a secondary address. Nothing here needs it, and it would make our own additions
        // look like changes.
        int ignoredFlags = ip.family() == IpFamily.IPV4 ? HostAddress.IFA_F_SECONDARY : 0;
        // The header only has room for the lower eight flags, so IFA_FLAGS takes precedence.
        int headerFlags = Byte.toUnsignedInt(in.get(body + FLAGS_OFFSET));
        int flags = NetlinkCodec.findInt(in, attributes, end, IFA_FLAGS, headerFlags) & ~ignoredFlags;
        return new HostAddress(
                in.getInt(body + INDEX_OFFSET),
                ip,
                Byte.toUnsignedInt(in.get(body + PREFIX_LENGTH_OFFSET)),
                flags,
                Byte.toUnsignedInt(in.get(body + SCOPE_OFFSET)),
                readProtocol(in, attributes, end, ip.family(), flags));
    }

    /** Returns the value for {@link HostAddress#protocol}, from whichever marker this kernel supports. */
    private static int readProtocol(ByteBuffer in, int attributes, int end, IpFamily family, int flags) {
        if (!AddressOwnership.KERNEL_KEEPS_PROTOCOL) {
            int metric = NetlinkCodec.findInt(in, attributes, end, IFA_RT_PRIORITY, 0);
            return AddressOwnership.protocol(family, flags, metric);
        }
        int at = NetlinkCodec.findAttribute(in, attributes, end, IFA_PROTO);
        boolean present = at >= 0 && NetlinkCodec.valueLength(in, at) >= Byte.BYTES;
        return present ? Byte.toUnsignedInt(in.get(NetlinkCodec.valueStart(at))) : 0;
    }
}
