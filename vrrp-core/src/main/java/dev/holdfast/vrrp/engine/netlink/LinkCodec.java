package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.net.MacAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and parses the rtnetlink(7) messages that create, change, remove and list links. Their body begins with:
 *
 * <pre>
 * ifinfomsg: u8 family | u8 pad | u16 type | i32 index | u32 flags | u32 change
 * </pre>
 */
final class LinkCodec {
    /** IFALIASZ, without the zero at the end. */
    static final int MAX_ALIAS_BYTES = 255;

    private static final int IFINFOMSG_BYTES = 16;
    private static final int INDEX_OFFSET = 4;
    private static final int FLAGS_OFFSET = 8;

    /** The interface index of a request that identifies its links by name, or that asks for all of them. */
    private static final int NO_INDEX = 0;

    static final int RTM_NEWLINK = 16;
    static final int RTM_DELLINK = 17;
    private static final int RTM_GETLINK = 18;

    private static final String MACVLAN = "macvlan";
    private static final int REQUEST_WITH_ACK = NetlinkCodec.NLM_F_REQUEST | NetlinkCodec.NLM_F_ACK;

    private static final int IFLA_ADDRESS = 1;
    private static final int IFLA_IFNAME = 3;
    private static final int IFLA_WIRELESS = 11;

    private static final int IFLA_LINK = 5;
    private static final int IFLA_LINKINFO = 18;
    private static final int IFLA_IFALIAS = 20;
    private static final int IFLA_AF_SPEC = 26;
    private static final int IFLA_INFO_KIND = 1;
    private static final int IFLA_INFO_DATA = 2;
    private static final int IFLA_MACVLAN_MODE = 1;
    private static final int IFLA_INET_CONF = 1;
    private static final int IFLA_INET6_ADDR_GEN_MODE = 8;
    private static final int ADDR_GEN_MODE_NONE = 1;

    private LinkCodec() {}

    /** Appends the request for all links. */
    static void getLinks(ByteBuffer out, int sequence) {
        int start = NetlinkCodec.beginMessage(
                out, RTM_GETLINK, NetlinkCodec.NLM_F_REQUEST | NetlinkCodec.NLM_F_DUMP, sequence);
        putIfinfomsg(out, NO_INDEX);
        NetlinkCodec.endMessage(out, start);
    }

    /** Appends the request for one link. */
    static void get(ByteBuffer out, int sequence, String name) {
        int start = beginRequest(out, RTM_GETLINK, sequence, NO_INDEX);
        NetlinkCodec.putStringAttribute(out, IFLA_IFNAME, name);
        NetlinkCodec.endMessage(out, start);
    }

    /** Appends the request to make a macvlan, which is down at first. */
    static void addMacvlan(ByteBuffer out, int sequence, String name, byte[] mac, int base) {
        int flags = REQUEST_WITH_ACK | NetlinkCodec.NLM_F_CREATE | NetlinkCodec.NLM_F_EXCL;
        int start = NetlinkCodec.beginMessage(out, RTM_NEWLINK, flags, sequence);
        putIfinfomsg(out, NO_INDEX);
        NetlinkCodec.putStringAttribute(out, IFLA_IFNAME, name);
        NetlinkCodec.putIntAttribute(out, IFLA_LINK, base);
        NetlinkCodec.putBytesAttribute(out, IFLA_ADDRESS, mac);
        int info = NetlinkCodec.beginNested(out, IFLA_LINKINFO);
        NetlinkCodec.putStringAttribute(out, IFLA_INFO_KIND, MACVLAN);
        int data = NetlinkCodec.beginNested(out, IFLA_INFO_DATA);
        NetlinkCodec.putIntAttribute(out, IFLA_MACVLAN_MODE, Link.Macvlan.BRIDGE);
        NetlinkCodec.endNested(out, data);
        NetlinkCodec.endNested(out, info);
        NetlinkCodec.endMessage(out, start);
    }

    /** Appends the request to set a link up or down. */
    static void setUp(ByteBuffer out, int sequence, int ifindex, boolean up) {
        int start = NetlinkCodec.beginMessage(out, RTM_NEWLINK, REQUEST_WITH_ACK, sequence);
        putIfinfomsg(out, ifindex, up ? Link.IFF_UP : 0, Link.IFF_UP);
        NetlinkCodec.endMessage(out, start);
    }

    /** Appends the request to set a link's alias; a long one is truncated. */
    static void setAlias(ByteBuffer out, int sequence, int ifindex, String alias) {
        int start = beginRequest(out, RTM_NEWLINK, sequence, ifindex);
        byte[] bytes = alias.getBytes(StandardCharsets.UTF_8);
        byte[] truncated = bytes.length > MAX_ALIAS_BYTES ? Arrays.copyOf(bytes, MAX_ALIAS_BYTES) : bytes;
        NetlinkCodec.putBytesAttribute(out, IFLA_IFALIAS, truncated);
        NetlinkCodec.endMessage(out, start);
    }

    /** Appends the request to change settings of IPv4 on a link. */
    static void setIpv4(ByteBuffer out, int sequence, int ifindex, Map<Ipv4Conf, Integer> settings) {
        int start = beginRequest(out, RTM_NEWLINK, sequence, ifindex);
        int families = NetlinkCodec.beginNested(out, IFLA_AF_SPEC);
        int ipv4 = NetlinkCodec.beginNested(out, Linux.AF_INET);
        int conf = NetlinkCodec.beginNested(out, IFLA_INET_CONF);
        settings.forEach((setting, value) -> NetlinkCodec.putIntAttribute(out, setting.number(), value));
        NetlinkCodec.endNested(out, conf);
        NetlinkCodec.endNested(out, ipv4);
        NetlinkCodec.endNested(out, families);
        NetlinkCodec.endMessage(out, start);
    }

    /** Appends the request to stop generating IPv6 addresses from a link's MAC address. */
    static void setNoGeneratedAddress(ByteBuffer out, int sequence, int ifindex) {
        int start = beginRequest(out, RTM_NEWLINK, sequence, ifindex);
        int families = NetlinkCodec.beginNested(out, IFLA_AF_SPEC);
        int ipv6 = NetlinkCodec.beginNested(out, Linux.AF_INET6);
        NetlinkCodec.putByteAttribute(out, IFLA_INET6_ADDR_GEN_MODE, ADDR_GEN_MODE_NONE);
        NetlinkCodec.endNested(out, ipv6);
        NetlinkCodec.endNested(out, families);
        NetlinkCodec.endMessage(out, start);
    }

    /** Appends the request to remove a link. */
    static void remove(ByteBuffer out, int sequence, int ifindex) {
        int start = beginRequest(out, RTM_DELLINK, sequence, ifindex);
        NetlinkCodec.endMessage(out, start);
    }

    /**
     * Returns whether the message is about a bridge port. A link that leaves a bridge causes an RTM_DELLINK, although
     * it still exists.
     */
    static boolean isBridgeEvent(ByteBuffer in, int body, int end) {
        return end - body >= IFINFOMSG_BYTES && in.get(body) == Linux.AF_BRIDGE;
    }

    /**
     * Returns whether the message is a Wi-Fi event, such as the end of a scan. It contains little more than the link's
     * name, so applying it would erase the cached MAC address.
     */
    static boolean isWirelessEvent(ByteBuffer in, int body, int end) {
        return end - body >= IFINFOMSG_BYTES
                && NetlinkCodec.findAttribute(in, body + IFINFOMSG_BYTES, end, IFLA_WIRELESS) >= 0;
    }

    /** Parses RTM_DELLINK, and returns null if the message is truncated. */
    static NetlinkMessage.@Nullable LinkGone readLinkGone(ByteBuffer in, int body, int end) {
        return end - body < IFINFOMSG_BYTES ? null : new NetlinkMessage.LinkGone(in.getInt(body + INDEX_OFFSET));
    }

    /** Parses RTM_NEWLINK, and returns null if the message is truncated or has no link name. */
    static NetlinkMessage.@Nullable NewLink readLink(ByteBuffer in, int body, int end) {
        if (end - body < IFINFOMSG_BYTES) {
            return null;
        }
        int attributes = body + IFINFOMSG_BYTES;
        int nameAt = NetlinkCodec.findAttribute(in, attributes, end, IFLA_IFNAME);
        if (nameAt < 0) {
            return null;
        }
        return new NetlinkMessage.NewLink(new Link(
                in.getInt(body + INDEX_OFFSET),
                NetlinkCodec.readString(in, nameAt),
                in.getInt(body + FLAGS_OFFSET),
                readMac(in, attributes, end),
                readMacvlan(in, attributes, end)));
    }

    /** Returns the MAC address in the lower 48 bits, or 0 if the link has none. */
    private static long readMac(ByteBuffer in, int attributes, int end) {
        int macAt = NetlinkCodec.findAttribute(in, attributes, end, IFLA_ADDRESS);
        long mac = 0;
        if (macAt >= 0 && NetlinkCodec.valueLength(in, macAt) == MacAddress.LENGTH) {
            for (int i = 0; i < MacAddress.LENGTH; i++) {
                mac = mac << Byte.SIZE | Byte.toUnsignedInt(in.get(NetlinkCodec.valueStart(macAt) + i));
            }
        }
        return mac;
    }

    /** Reads the macvlan attributes, which are nested as in {@link #addMacvlan}; null for other links. */
    private static Link.@Nullable Macvlan readMacvlan(ByteBuffer in, int attributes, int end) {
        int infoAt = NetlinkCodec.findAttribute(in, attributes, end, IFLA_LINKINFO);
        int baseAt = NetlinkCodec.findAttribute(in, attributes, end, IFLA_LINK);
        if (infoAt < 0 || baseAt < 0 || NetlinkCodec.valueLength(in, baseAt) != Integer.BYTES) {
            return null;
        }
        int infoStart = NetlinkCodec.valueStart(infoAt);
        int infoEnd = NetlinkCodec.valueEnd(in, infoAt);
        int kindAt = NetlinkCodec.findAttribute(in, infoStart, infoEnd, IFLA_INFO_KIND);
        if (kindAt < 0 || !NetlinkCodec.readString(in, kindAt).equals(MACVLAN)) {
            return null;
        }
        int mode = 0;
        int dataAt = NetlinkCodec.findAttribute(in, infoStart, infoEnd, IFLA_INFO_DATA);
        if (dataAt >= 0) {
            int dataEnd = NetlinkCodec.valueEnd(in, dataAt);
            mode = NetlinkCodec.findInt(in, NetlinkCodec.valueStart(dataAt), dataEnd, IFLA_MACVLAN_MODE, 0);
        }
        int aliasAt = NetlinkCodec.findAttribute(in, attributes, end, IFLA_IFALIAS);
        String alias = aliasAt < 0 ? "" : NetlinkCodec.readString(in, aliasAt);
        return new Link.Macvlan(in.getInt(NetlinkCodec.valueStart(baseAt)), mode, alias);
    }

    /** Begins an acknowledged request that leaves the link's flags unchanged, and returns its offset. */
    private static int beginRequest(ByteBuffer out, int type, int sequence, int ifindex) {
        int start = NetlinkCodec.beginMessage(out, type, REQUEST_WITH_ACK, sequence);
        putIfinfomsg(out, ifindex);
        return start;
    }

    private static void putIfinfomsg(ByteBuffer out, int ifindex) {
        putIfinfomsg(out, ifindex, /* linkFlags= */ 0, /* changeMask= */ 0);
    }

    /** Appends an ifinfomsg that sets the IFF_* bits in {@code changeMask} to their values in {@code linkFlags}. */
    private static void putIfinfomsg(ByteBuffer out, int ifindex, int linkFlags, int changeMask) {
        out.put((byte) Linux.AF_UNSPEC).put((byte) 0).putShort((short) 0);
        out.putInt(ifindex).putInt(linkFlags).putInt(changeMask);
    }
}
