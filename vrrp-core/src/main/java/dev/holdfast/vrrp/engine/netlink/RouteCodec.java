package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.net.IpAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Encodes the rtnetlink(7) requests that look up a route, and parses their responses. */
final class RouteCodec {
    static final int RTM_NEWROUTE = 24;
    private static final int RTM_GETROUTE = 26;
    private static final int RTM_F_FIB_MATCH = 0x2000;
    private static final int RTN_UNICAST = 1;

    // The size of rtmsg, and the offsets of its fields.
    private static final int RTMSG_BYTES = 12;
    private static final int PREFIX_LENGTH_OFFSET = 1;
    private static final int TYPE_OFFSET = 7;

    private static final int RTA_DST = 1;
    private static final int RTA_OIF = 4;
    private static final int RTA_GATEWAY = 5;
    private static final int RTA_MULTIPATH = 9;
    private static final int RTA_CACHEINFO = 12;
    private static final int RTA_VIA = 18;
    private static final int RTA_IP_PROTO = 27;
    private static final int RTA_SPORT = 28;

    /** The offset of rta_expires in rta_cacheinfo. It counts hundredths of a second, and is 0 for a permanent route. */
    private static final int EXPIRES_OFFSET = 8;

    private RouteCodec() {}

    /** Appends the request to look up the route of a TCP packet. */
    static void getForTcp(ByteBuffer out, int sequence, IpAddress to, int sourcePort) {
        int start = RuleCodec.begin(out, RTM_GETROUTE, 0, sequence, to, 0, 0);
        NetlinkCodec.putAddressAttribute(out, RTA_DST, to);
        NetlinkCodec.putByteAttribute(out, RTA_IP_PROTO, Linux.IPPROTO_TCP);
        NetlinkCodec.putBytesAttribute(
                out,
                RTA_SPORT,
                ByteBuffer.allocate(Short.BYTES)
                        .order(ByteOrder.BIG_ENDIAN)
                        .putShort((short) sourcePort)
                        .array());
        NetlinkCodec.endMessage(out, start);
    }

    /** Appends the request for the table entry that matches a destination, as {@code ip route get fibmatch} does. */
    static void getMatch(ByteBuffer out, int sequence, int ifindex, IpAddress to) {
        int start = RuleCodec.begin(out, RTM_GETROUTE, 0, sequence, to, 0, RTM_F_FIB_MATCH);
        NetlinkCodec.putAddressAttribute(out, RTA_DST, to);
        NetlinkCodec.putIntAttribute(out, RTA_OIF, ifindex);
        NetlinkCodec.endMessage(out, start);
    }

    /** Parses RTM_NEWROUTE, and returns null if the message is malformed. */
    static NetlinkMessage.@Nullable Route readRoute(ByteBuffer in, int body, int end) {
        if (end - body < RTMSG_BYTES) {
            return null;
        }
        int attributes = body + RTMSG_BYTES;
        boolean onLink = in.get(body + TYPE_OFFSET) == RTN_UNICAST
                && IntStream.of(RTA_GATEWAY, RTA_VIA, RTA_MULTIPATH)
                        .allMatch(type -> NetlinkCodec.findAttribute(in, attributes, end, type) < 0);
        int cacheInfo = NetlinkCodec.findAttribute(in, attributes, end, RTA_CACHEINFO);
        int expires = cacheInfo >= 0 && NetlinkCodec.valueLength(in, cacheInfo) >= EXPIRES_OFFSET + Integer.BYTES
                ? in.getInt(NetlinkCodec.valueStart(cacheInfo) + EXPIRES_OFFSET)
                : 0;
        return new NetlinkMessage.Route(
                Byte.toUnsignedInt(in.get(body + PREFIX_LENGTH_OFFSET)),
                onLink,
                expires == 0 ? Optional.empty() : Optional.of(Duration.ofMillis(10L * expires)));
    }
}
