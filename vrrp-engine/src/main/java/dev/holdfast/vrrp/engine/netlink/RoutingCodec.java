package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.net.IpFamily;
import java.nio.ByteBuffer;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of rtnetlink(7) that are about routes and rules:
 *
 * <pre>
 * rtmsg:        u8 family | u8 destination length | u8 source length | u8 tos | u8 table | u8 protocol | u8 scope | u8 type | u32 flags
 * fib_rule_hdr: u8 family | u8 destination length | u8 source length | u8 tos | u8 table | u8 | u8 | u8 action | u32 flags
 * rtnexthop:    u16 length | u8 flags | u8 weight - 1 | u32 ifindex | attributes
 * </pre>
 */
final class RoutingCodec {
    static final int RTM_NEWROUTE = 24;
    static final int RTM_DELROUTE = 25;
    static final int RTM_GETROUTE = 26;
    static final int RTM_NEWRULE = 32;
    static final int RTM_DELRULE = 33;
    static final int RTM_GETRULE = 34;

    /** The size of rtmsg and of fib_rule_hdr. */
    private static final int BODY = 12;

    private static final int PROTOCOL_AT = 5;
    private static final int RTNH_F_ONLINK = 4;
    private static final int RTA_DST = 1;
    private static final int RTA_OIF = 4;
    private static final int RTA_GATEWAY = 5;
    private static final int RTA_PRIORITY = 6;
    private static final int RTA_PREFSRC = 7;
    private static final int RTA_METRICS = 8;
    private static final int RTA_MULTIPATH = 9;
    private static final int RTA_TABLE = 15;
    private static final int RTAX_MTU = 2;
    private static final int RTAX_ADVMSS = 8;
    private static final int FRA_DST = 1;
    private static final int FRA_SRC = 2;
    private static final int FRA_IIFNAME = 3;
    private static final int FRA_PRIORITY = 6;
    private static final int FRA_FWMARK = 10;
    private static final int FRA_TABLE = 15;
    private static final int FRA_FWMASK = 16;
    private static final int FRA_OIFNAME = 17;
    private static final int FRA_PROTOCOL = 21;

    private RoutingCodec() {}

    /** Appends the request to add a route, before others to the same destination with the same metric. */
    static void addRoute(ByteBuffer out, int sequence, RouteEntry route) {
        route(out, RTM_NEWROUTE, NetlinkCodec.NLM_F_CREATE, sequence, route);
    }

    /** Appends the request to remove a route, if it is there as described and is ours. */
    static void removeRoute(ByteBuffer out, int sequence, RouteEntry route) {
        route(out, RTM_DELROUTE, 0, sequence, route);
    }

    /** Appends the request to add a rule that is not there. */
    static void addRule(ByteBuffer out, int sequence, RuleEntry rule) {
        rule(out, RTM_NEWRULE, NetlinkCodec.NLM_F_CREATE | NetlinkCodec.NLM_F_EXCL, sequence, rule);
    }

    /** Appends the request to remove a rule, if it is there as described and is ours. */
    static void removeRule(ByteBuffer out, int sequence, RuleEntry rule) {
        rule(out, RTM_DELRULE, 0, sequence, rule);
    }

    /** Appends the request for all routes or rules of a family. */
    static void dump(ByteBuffer out, int type, int sequence, IpFamily family) {
        int start = NetlinkCodec.header(out, type, NetlinkCodec.NLM_F_REQUEST | NetlinkCodec.NLM_F_DUMP, sequence);
        out.put((byte) number(family)).put(new byte[BODY - 1]);
        NetlinkCodec.finish(out, start);
    }

    /** Appends the request to remove an entry found in a dump. */
    static void removeDumped(ByteBuffer out, int type, int sequence, ByteBuffer body) {
        int start = NetlinkCodec.header(out, type, NetlinkCodec.NLM_F_REQUEST | NetlinkCodec.NLM_F_ACK, sequence);
        out.put(body.duplicate());
        NetlinkCodec.finish(out, start);
    }

    private static void route(ByteBuffer out, int type, int flags, int sequence, RouteEntry route) {
        int start =
                NetlinkCodec.header(out, type, NetlinkCodec.NLM_F_REQUEST | NetlinkCodec.NLM_F_ACK | flags, sequence);
        out.put((byte) number(route.destination().family()));
        out.put((byte) route.prefixLength()).put((byte) 0).put((byte) 0);
        // A table id above 255 goes only into the attribute.
        out.put((byte) (route.table() < 256 ? route.table() : 0));
        out.put((byte) HostAddress.HOLDFAST).put((byte) route.scope()).put((byte) route.type());
        out.putInt(route.onlink() ? RTNH_F_ONLINK : 0);
        if (route.prefixLength() > 0) {
            NetlinkCodec.addressAttribute(out, RTA_DST, route.destination());
        }
        NetlinkCodec.putInt(out, RTA_TABLE, route.table());
        route.gateway().ifPresent(gateway -> NetlinkCodec.addressAttribute(out, RTA_GATEWAY, gateway));
        if (route.ifindex() != 0) {
            NetlinkCodec.putInt(out, RTA_OIF, route.ifindex());
        }
        route.source().ifPresent(source -> NetlinkCodec.addressAttribute(out, RTA_PREFSRC, source));
        route.metric().ifPresent(metric -> NetlinkCodec.putInt(out, RTA_PRIORITY, (int) metric));
        metrics(out, route);
        hops(out, route);
        NetlinkCodec.finish(out, start);
    }

    private static void hops(ByteBuffer out, RouteEntry route) {
        if (route.hops().isEmpty()) {
            return;
        }
        int start = NetlinkCodec.open(out, RTA_MULTIPATH);
        for (RouteEntry.Hop hop : route.hops()) {
            int hopStart = out.position();
            out.putShort((short) 0).put((byte) (hop.onlink() ? RTNH_F_ONLINK : 0));
            out.put((byte) (hop.weight() - 1)).putInt(hop.ifindex());
            hop.gateway().ifPresent(gateway -> NetlinkCodec.addressAttribute(out, RTA_GATEWAY, gateway));
            out.putShort(hopStart, (short) (out.position() - hopStart));
        }
        NetlinkCodec.close(out, start);
    }

    private static void metrics(ByteBuffer out, RouteEntry route) {
        if (route.mtu().isEmpty() && route.advmss().isEmpty()) {
            return;
        }
        int start = NetlinkCodec.open(out, RTA_METRICS);
        number(out, RTAX_MTU, route.mtu());
        number(out, RTAX_ADVMSS, route.advmss());
        NetlinkCodec.close(out, start);
    }

    private static void rule(ByteBuffer out, int type, int flags, int sequence, RuleEntry rule) {
        int start =
                NetlinkCodec.header(out, type, NetlinkCodec.NLM_F_REQUEST | NetlinkCodec.NLM_F_ACK | flags, sequence);
        out.put((byte) number(rule.family()));
        out.put((byte) rule.destinationLength()).put((byte) rule.sourceLength()).put((byte) 0);
        out.put((byte) (rule.table() < 256 ? rule.table() : 0)).putShort((short) 0);
        out.put((byte) rule.action()).putInt(0);
        rule.source().ifPresent(source -> NetlinkCodec.addressAttribute(out, FRA_SRC, source));
        rule.destination().ifPresent(destination -> NetlinkCodec.addressAttribute(out, FRA_DST, destination));
        if (rule.table() != 0) {
            NetlinkCodec.putInt(out, FRA_TABLE, rule.table());
        }
        NetlinkCodec.putInt(out, FRA_PRIORITY, (int) rule.priority());
        number(out, FRA_FWMARK, rule.mark());
        number(out, FRA_FWMASK, rule.mask());
        rule.input().ifPresent(name -> NetlinkCodec.string(out, FRA_IIFNAME, name));
        rule.output().ifPresent(name -> NetlinkCodec.string(out, FRA_OIFNAME, name));
        NetlinkCodec.attribute(out, FRA_PROTOCOL, 1);
        out.put((byte) HostAddress.HOLDFAST).put(new byte[3]);
        NetlinkCodec.finish(out, start);
    }

    private static int number(IpFamily family) {
        return family == IpFamily.IPV4 ? Linux.AF_INET : Linux.AF_INET6;
    }

    private static void number(ByteBuffer out, int type, OptionalInt value) {
        value.ifPresent(present -> NetlinkCodec.putInt(out, type, present));
    }

    /** Whether a message is too short to be about a route or rule. */
    static boolean isTruncated(int body, int end) {
        return end - body < BODY;
    }

    /** A route or rule if it is ours, else null; not to be called for one that {@link #isTruncated}. */
    static NetlinkMessage.@Nullable OwnRouteOrRule readOurs(ByteBuffer in, int type, int body, int end) {
        int protocol = in.get(body + PROTOCOL_AT) & 0xFF;
        if (type == RTM_NEWRULE) {
            int at = NetlinkCodec.findAttribute(in, body + BODY, end, FRA_PROTOCOL);
            protocol = at < 0 || NetlinkCodec.valueLength(in, at) < 1 ? 0 : in.get(at + NetlinkCodec.RTATTR) & 0xFF;
        }
        if (protocol != HostAddress.HOLDFAST) {
            return null;
        }
        byte[] bytes = new byte[end - body];
        in.get(body, bytes);
        return new NetlinkMessage.OwnRouteOrRule(ByteBuffer.wrap(bytes));
    }
}
