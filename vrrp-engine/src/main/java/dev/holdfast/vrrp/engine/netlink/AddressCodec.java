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
    static final int IFADDRMSG = 8;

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
        int start =
                NetlinkCodec.header(out, RTM_GETADDR, NetlinkCodec.NLM_F_REQUEST | NetlinkCodec.NLM_F_DUMP, sequence);
        out.put((byte) Linux.AF_UNSPEC).put((byte) 0).put((byte) 0).put((byte) 0);
        out.putInt(0);
        NetlinkCodec.finish(out, start);
    }

    /** Appends the request to add an address. A VIP gets the marker that {@link AddressOwnership} describes. */
    public static void addAddress(ByteBuffer out, int sequence, AddressRequest address) {
        int start = NetlinkCodec.header(
                out,
                RTM_NEWADDR,
                NetlinkCodec.NLM_F_REQUEST
                        | NetlinkCodec.NLM_F_ACK
                        | NetlinkCodec.NLM_F_CREATE
                        | NetlinkCodec.NLM_F_EXCL,
                sequence);
        markedBody(out, address);
        NetlinkCodec.finish(out, start);
    }

    /** Appends the request to restart the lifetime of an address; its other attributes stay. */
    public static void renewAddress(ByteBuffer out, int sequence, AddressRequest address) {
        int start = NetlinkCodec.header(
                out,
                RTM_NEWADDR,
                NetlinkCodec.NLM_F_REQUEST | NetlinkCodec.NLM_F_ACK | NetlinkCodec.NLM_F_REPLACE,
                sequence);
        markedBody(out, address);
        NetlinkCodec.finish(out, start);
    }

    private static void markedBody(ByteBuffer out, AddressRequest address) {
        HostAddress entry = address.entry();
        addressBody(out, entry.ifindex(), entry.address(), entry.prefixLength(), entry.scope());
        boolean marksFlags = entry.isManaged()
                && !AddressOwnership.KEEPS_PROTOCOL
                && entry.address().family() == IpFamily.IPV4;
        NetlinkCodec.attribute(out, IFA_FLAGS, Integer.BYTES);
        out.putInt((entry.flags() & OUR_FLAGS) | (marksFlags ? AddressOwnership.FLAG : 0));
        if (!entry.isManaged()) {
            // The host's own address gets no marker.
        } else if (AddressOwnership.KEEPS_PROTOCOL) {
            NetlinkCodec.attribute(out, IFA_PROTO, 1);
            out.put((byte) HostAddress.HOLDFAST).put((byte) 0).putShort((short) 0);
        } else if (!marksFlags) {
            NetlinkCodec.attribute(out, IFA_RT_PRIORITY, Integer.BYTES);
            out.putInt(AddressOwnership.DEFAULT_METRIC);
        }
        address.label().ifPresent(label -> NetlinkCodec.string(out, IFA_LABEL, label));
        address.broadcast().ifPresent(broadcast -> NetlinkCodec.addressAttribute(out, IFA_BROADCAST, broadcast));
        int lifetime = address.lifetimeSeconds() == 0 ? INFINITE_LIFETIME : address.lifetimeSeconds();
        NetlinkCodec.attribute(out, IFA_CACHEINFO, IFA_CACHEINFO_BYTES);
        // The preferred lifetime equals the valid one, or the address would become deprecated between renewals.
        out.putInt(address.deprecated() ? 0 : lifetime)
                .putInt(lifetime)
                .putInt(0)
                .putInt(0);
    }

    /** Appends the request to remove an address. */
    public static void removeAddress(ByteBuffer out, int sequence, int ifindex, IpAddress address, int prefixLength) {
        int start =
                NetlinkCodec.header(out, RTM_DELADDR, NetlinkCodec.NLM_F_REQUEST | NetlinkCodec.NLM_F_ACK, sequence);
        addressBody(out, ifindex, address, prefixLength, 0);
        NetlinkCodec.finish(out, start);
    }

    private static void addressBody(ByteBuffer out, int ifindex, IpAddress address, int prefixLength, int scope) {
        boolean ipv6 = address.family() == IpFamily.IPV6;
        out.put((byte) (ipv6 ? Linux.AF_INET6 : Linux.AF_INET));
        out.put((byte) prefixLength);
        out.put((byte) (ipv6 ? HostAddress.IFA_F_NODAD : 0));
        out.put((byte) scope);
        out.putInt(ifindex);
        NetlinkCodec.addressAttribute(out, IFA_ADDRESS, address);
        NetlinkCodec.addressAttribute(out, IFA_LOCAL, address);
    }

    static @Nullable NetlinkMessage readAddressChange(ByteBuffer in, int type, int body, int end) {
        int port = in.getInt(body - 4);
        HostAddress address = readAddress(in, body, end);
        if (address == null) {
            return null;
        }
        return type == RTM_NEWADDR
                ? new NetlinkMessage.NewAddress(address)
                : new NetlinkMessage.AddressGone(address, port);
    }

    private static @Nullable HostAddress readAddress(ByteBuffer in, int body, int end) {
        if (end - body < IFADDRMSG) {
            return null;
        }
        int family = in.get(body) & 0xFF;
        int bytes = family == Linux.AF_INET ? 4 : family == Linux.AF_INET6 ? 16 : 0;
        if (bytes == 0) {
            return null;
        }
        // On a point-to-point link, IFA_ADDRESS is the remote end. IFA_LOCAL, if present, is always the local one.
        int at = NetlinkCodec.findAttribute(in, body + IFADDRMSG, end, IFA_LOCAL);
        if (at < 0) {
            at = NetlinkCodec.findAttribute(in, body + IFADDRMSG, end, IFA_ADDRESS);
        }
        if (at < 0 || NetlinkCodec.valueLength(in, at) != bytes) {
            return null;
        }
        byte[] address = new byte[bytes];
        in.get(at + NetlinkCodec.RTATTR, address);
        IpAddress ip = IpAddress.of(address);
        // Over IPv4 this flag marks a secondary address. Nothing here needs it, and it would make our own additions
        // look like changes.
        int ignoredFlags = ip.family() == IpFamily.IPV4 ? HostAddress.IFA_F_SECONDARY : 0;
        int flags = number(in, body, end, IFA_FLAGS, in.get(body + 2) & 0xFF) & ~ignoredFlags;
        return new HostAddress(
                in.getInt(body + 4),
                ip,
                in.get(body + 1) & 0xFF,
                flags,
                in.get(body + 3) & 0xFF,
                AddressOwnership.KEEPS_PROTOCOL
                        ? protocol(in, body, end)
                        : AddressOwnership.protocol(ip.family(), flags, number(in, body, end, IFA_RT_PRIORITY, 0)));
    }

    private static int protocol(ByteBuffer in, int body, int end) {
        int at = NetlinkCodec.findAttribute(in, body + IFADDRMSG, end, IFA_PROTO);
        return at >= 0 && NetlinkCodec.valueLength(in, at) >= 1 ? in.get(at + NetlinkCodec.RTATTR) & 0xFF : 0;
    }

    private static int number(ByteBuffer in, int body, int end, int attribute, int otherwise) {
        int at = NetlinkCodec.findAttribute(in, body + IFADDRMSG, end, attribute);
        return at >= 0 && NetlinkCodec.valueLength(in, at) == Integer.BYTES
                ? in.getInt(at + NetlinkCodec.RTATTR)
                : otherwise;
    }
}
