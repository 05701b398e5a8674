package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.nio.ByteBuffer;

/**
 * Encodes the rtnetlink(7) messages for a routing rule that drops what one TCP port of this host sends to one address.
 * The body of a rule has the same layout as that of a route, so {@link RouteCodec} shares it:
 *
 * <pre>
 * fib_rule_hdr: u8 family | u8 destination length | 5 unused bytes | u8 action | u32 flags
 * rtmsg:        u8 family | u8 destination length | 5 unused bytes | u8 type   | u32 flags
 * </pre>
 */
final class RuleCodec {
    private static final int RTM_NEWRULE = 32;
    private static final int RTM_DELRULE = 33;

    private static final int FR_ACT_BLACKHOLE = 6;
    private static final int FRA_DST = 1;
    private static final int FRA_PROTOCOL = 21;
    private static final int FRA_IP_PROTO = 22;
    private static final int FRA_SPORT_RANGE = 23;

    /** systemd-networkd deletes every rule that it does not know, unless the rule has this protocol. */
    private static final int RTPROT_KERNEL = 2;

    private RuleCodec() {}

    /** Appends the request to add the rule. It has no priority, so the kernel puts it ahead of the existing rules. */
    static void addBlackhole(ByteBuffer out, int sequence, IpAddress to, int sourcePort) {
        putRule(out, RTM_NEWRULE, NetlinkCodec.NLM_F_CREATE, sequence, to, sourcePort);
    }

    /** Appends the request to remove one such rule. */
    static void removeBlackhole(ByteBuffer out, int sequence, IpAddress to, int sourcePort) {
        putRule(out, RTM_DELRULE, 0, sequence, to, sourcePort);
    }

    private static void putRule(ByteBuffer out, int type, int flags, int sequence, IpAddress to, int sourcePort) {
        int start = begin(out, type, flags, sequence, to, FR_ACT_BLACKHOLE, 0);
        NetlinkCodec.putAddressAttribute(out, FRA_DST, to);
        NetlinkCodec.putByteAttribute(out, FRA_PROTOCOL, RTPROT_KERNEL);
        NetlinkCodec.putByteAttribute(out, FRA_IP_PROTO, Linux.IPPROTO_TCP);
        NetlinkCodec.putAttributeHeader(out, FRA_SPORT_RANGE, 2 * Short.BYTES);
        out.putShort((short) sourcePort).putShort((short) sourcePort);
        NetlinkCodec.endMessage(out, start);
    }

    /** Appends the header and the body, and returns the offset of the message. */
    static int begin(ByteBuffer out, int type, int flags, int sequence, IpAddress to, int action, int bodyFlags) {
        int start = NetlinkCodec.beginMessage(
                out, type, NetlinkCodec.NLM_F_REQUEST | NetlinkCodec.NLM_F_ACK | flags, sequence);
        out.put((byte) (to.family() == IpFamily.IPV6 ? Linux.AF_INET6 : Linux.AF_INET));
        out.put((byte) (to.family().addressBytes() * Byte.SIZE));
        out.put(new byte[5]).put((byte) action).putInt(bodyFlags);
        return start;
    }
}
