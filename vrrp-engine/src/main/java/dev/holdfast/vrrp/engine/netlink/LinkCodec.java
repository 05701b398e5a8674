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
    static final int MAX_ALIAS = 255;

    static final int IFINFOMSG = 16;
    static final int RTM_NEWLINK = 16;
    static final int RTM_DELLINK = 17;
    private static final int RTM_GETLINK = 18;

    private static final String MACVLAN = "macvlan";
    private static final int IFF_UP = 1;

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
        int start =
                NetlinkCodec.header(out, RTM_GETLINK, NetlinkCodec.NLM_F_REQUEST | NetlinkCodec.NLM_F_DUMP, sequence);
        out.put((byte) Linux.AF_UNSPEC).put((byte) 0).putShort((short) 0);
        out.putInt(0).putInt(0).putInt(0);
        NetlinkCodec.finish(out, start);
    }

    /** Appends the request for one link. */
    static void get(ByteBuffer out, int sequence, String name) {
        int start = begin(out, RTM_GETLINK, 0, sequence, 0, 0, 0);
        NetlinkCodec.string(out, IFLA_IFNAME, name);
        NetlinkCodec.finish(out, start);
    }

    /** Appends the request to make a macvlan, which is down at first. */
    static void addMacvlan(ByteBuffer out, int sequence, String name, byte[] mac, int base) {
        int flags = NetlinkCodec.NLM_F_CREATE | NetlinkCodec.NLM_F_EXCL;
        int start = begin(out, RTM_NEWLINK, flags, sequence, 0, 0, 0);
        NetlinkCodec.string(out, IFLA_IFNAME, name);
        NetlinkCodec.putInt(out, IFLA_LINK, base);
        NetlinkCodec.attribute(out, IFLA_ADDRESS, mac.length);
        pad(out.put(mac), mac.length);
        int info = NetlinkCodec.open(out, IFLA_LINKINFO);
        NetlinkCodec.string(out, IFLA_INFO_KIND, MACVLAN);
        int data = NetlinkCodec.open(out, IFLA_INFO_DATA);
        NetlinkCodec.putInt(out, IFLA_MACVLAN_MODE, Link.Macvlan.BRIDGE);
        NetlinkCodec.close(out, data);
        NetlinkCodec.close(out, info);
        NetlinkCodec.finish(out, start);
    }

    /** Appends the request to set a link up or down. */
    static void setUp(ByteBuffer out, int sequence, int ifindex, boolean up) {
        int start = begin(out, RTM_NEWLINK, 0, sequence, ifindex, up ? IFF_UP : 0, IFF_UP);
        NetlinkCodec.finish(out, start);
    }

    /** Appends the request to set a link's alias; a long one is truncated. */
    static void setAlias(ByteBuffer out, int sequence, int ifindex, String alias) {
        int start = begin(out, RTM_NEWLINK, 0, sequence, ifindex, 0, 0);
        byte[] bytes = alias.getBytes(StandardCharsets.UTF_8);
        byte[] cut = bytes.length > MAX_ALIAS ? Arrays.copyOf(bytes, MAX_ALIAS) : bytes;
        NetlinkCodec.attribute(out, IFLA_IFALIAS, cut.length);
        pad(out.put(cut), cut.length);
        NetlinkCodec.finish(out, start);
    }

    /** Appends the request to change settings of IPv4 on a link. */
    static void setIpv4(ByteBuffer out, int sequence, int ifindex, Map<Ipv4Conf, Integer> settings) {
        int start = begin(out, RTM_NEWLINK, 0, sequence, ifindex, 0, 0);
        int families = NetlinkCodec.open(out, IFLA_AF_SPEC);
        int ipv4 = NetlinkCodec.open(out, Linux.AF_INET);
        int conf = NetlinkCodec.open(out, IFLA_INET_CONF);
        settings.forEach((setting, value) -> NetlinkCodec.putInt(out, setting.number(), value));
        NetlinkCodec.close(out, conf);
        NetlinkCodec.close(out, ipv4);
        NetlinkCodec.close(out, families);
        NetlinkCodec.finish(out, start);
    }

    /** Appends the request to stop generating IPv6 addresses from a link's MAC address. */
    static void setNoGeneratedAddress(ByteBuffer out, int sequence, int ifindex) {
        int start = begin(out, RTM_NEWLINK, 0, sequence, ifindex, 0, 0);
        int families = NetlinkCodec.open(out, IFLA_AF_SPEC);
        int ipv6 = NetlinkCodec.open(out, Linux.AF_INET6);
        NetlinkCodec.attribute(out, IFLA_INET6_ADDR_GEN_MODE, 1);
        pad(out.put((byte) ADDR_GEN_MODE_NONE), 1);
        NetlinkCodec.close(out, ipv6);
        NetlinkCodec.close(out, families);
        NetlinkCodec.finish(out, start);
    }

    /** Appends the request to remove a link. */
    static void remove(ByteBuffer out, int sequence, int ifindex) {
        int start = begin(out, RTM_DELLINK, 0, sequence, ifindex, 0, 0);
        NetlinkCodec.finish(out, start);
    }

    /**
     * Returns whether the message is about a bridge port. A link that leaves a bridge causes an RTM_DELLINK, although
     * it still exists.
     */
    static boolean isBridgeEvent(ByteBuffer in, int body) {
        return in.get(body) == Linux.AF_BRIDGE;
    }

    /**
     * Returns whether the message is a Wi-Fi event, such as the end of a scan. It contains little more than the link's
     * name, so applying it would erase the cached MAC address.
     */
    static boolean isWirelessEvent(ByteBuffer in, int body, int end) {
        return end - body >= IFINFOMSG && NetlinkCodec.findAttribute(in, body + IFINFOMSG, end, IFLA_WIRELESS) >= 0;
    }

    static NetlinkMessage.@Nullable NewLink readLink(ByteBuffer in, int body, int end) {
        if (end - body < IFINFOMSG) {
            return null;
        }
        int nameAt = NetlinkCodec.findAttribute(in, body + IFINFOMSG, end, IFLA_IFNAME);
        if (nameAt < 0) {
            return null;
        }
        int macAt = NetlinkCodec.findAttribute(in, body + IFINFOMSG, end, IFLA_ADDRESS);
        long mac = 0;
        if (macAt >= 0 && NetlinkCodec.valueLength(in, macAt) == MacAddress.LENGTH) {
            for (int i = 0; i < MacAddress.LENGTH; i++) {
                mac = mac << 8 | (in.get(macAt + NetlinkCodec.RTATTR + i) & 0xFF);
            }
        }
        Link.Macvlan macvlan = readMacvlan(in, body + IFINFOMSG, end);
        return new NetlinkMessage.NewLink(
                new Link(in.getInt(body + 4), NetlinkCodec.readString(in, nameAt), in.getInt(body + 8), mac, macvlan));
    }

    /** Reads the macvlan attributes; null for other links. */
    private static Link.@Nullable Macvlan readMacvlan(ByteBuffer in, int from, int end) {
        int info = NetlinkCodec.findAttribute(in, from, end, IFLA_LINKINFO);
        int base = NetlinkCodec.findAttribute(in, from, end, IFLA_LINK);
        if (info < 0 || base < 0 || NetlinkCodec.valueLength(in, base) != Integer.BYTES) {
            return null;
        }
        int infoEnd = info + NetlinkCodec.RTATTR + NetlinkCodec.valueLength(in, info);
        int kind = NetlinkCodec.findAttribute(in, info + NetlinkCodec.RTATTR, infoEnd, IFLA_INFO_KIND);
        if (kind < 0 || !NetlinkCodec.readString(in, kind).equals(MACVLAN)) {
            return null;
        }
        int mode = 0;
        int data = NetlinkCodec.findAttribute(in, info + NetlinkCodec.RTATTR, infoEnd, IFLA_INFO_DATA);
        if (data >= 0) {
            int dataEnd = data + NetlinkCodec.RTATTR + NetlinkCodec.valueLength(in, data);
            int at = NetlinkCodec.findAttribute(in, data + NetlinkCodec.RTATTR, dataEnd, IFLA_MACVLAN_MODE);
            mode = at >= 0 && NetlinkCodec.valueLength(in, at) == Integer.BYTES
                    ? in.getInt(at + NetlinkCodec.RTATTR)
                    : 0;
        }
        int alias = NetlinkCodec.findAttribute(in, from, end, IFLA_IFALIAS);
        return new Link.Macvlan(
                in.getInt(base + NetlinkCodec.RTATTR), mode, alias < 0 ? "" : NetlinkCodec.readString(in, alias));
    }

    private static int begin(
            ByteBuffer out, int type, int moreFlags, int sequence, int ifindex, int linkFlags, int change) {
        int flags = NetlinkCodec.NLM_F_REQUEST | NetlinkCodec.NLM_F_ACK | moreFlags;
        int start = NetlinkCodec.header(out, type, flags, sequence);
        out.put((byte) Linux.AF_UNSPEC).put((byte) 0).putShort((short) 0);
        out.putInt(ifindex).putInt(linkFlags).putInt(change);
        return start;
    }

    private static void pad(ByteBuffer out, int length) {
        for (int i = length; i < NetlinkCodec.align(length); i++) {
            out.put((byte) 0);
        }
    }
}
