package dev.holdfast.vrrp.wire;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.net.MacAddress;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Builds and parses IPv6 neighbor discovery messages with one link-layer address option (RFC 4861 sections 4.3 and
 * 4.4). An unsolicited neighbor advertisement is the IPv6 equivalent of gratuitous ARP. The frames have this layout:
 * <pre>
 *   Ethernet (14) | IPv6 header (40)
 *   type (1) | code 0 (1) | checksum (2) | flags, reserved (4) | target address (16)
 *   option (1) | length 1 (1) | MAC (6)
 * </pre>
 */
public final class NeighborDiscovery {
    private static final int SOLICITATION = 135;
    private static final int ADVERTISEMENT = 136;
    private static final int SOURCE_LINK_ADDRESS = 1;
    private static final int TARGET_LINK_ADDRESS = 2;

    /** The length of a frame, in bytes. */
    public static final int LENGTH = 86;

    private static final int ETHER_TYPE = 0x86DD;
    private static final int ICMPV6 = 58;
    private static final int ICMP_AT = 14 + 40;
    private static final int ICMP_LENGTH = 32;

    /** An IPv6 group's MAC address is 33:33 and the group's last 32 bits (RFC 2464 section 7). */
    private static final long GROUP_MAC = 0x3333_0000_0000L;

    private static final IpAddress ALL_NODES = IpAddress.parse("ff02::1");
    /** The prefix of the solicited-node group. Its last 24 bits come from the target (RFC 4291 section 2.7.1). */
    private static final IpAddress SOLICITED_NODE = IpAddress.parse("ff02::1:ff00:0");

    private static final long LOW_24_BITS = 0xFF_FFFF;

    private static final int FLAG_ROUTER = 0x8000_0000;
    private static final int FLAG_OVERRIDE = 0x2000_0000;
    private static final int TARGET_AT = 8;
    private static final int OPTIONS_AT = 24;
    private static final int OPTION_UNIT = 8;

    private NeighborDiscovery() {}

    /**
     * Builds an unsolicited neighbor advertisement, which overrides the cached MAC address of the VIP on all nodes of
     * the link (RFC 9568 section 6.4.2).
     *
     * @param mac 6 bytes
     * @param vip an IPv6 address, which is the packet's source too
     * @param router whether this host forwards IPv6. Without this flag, neighbors stop using the host as their router
     */
    public static byte[] unsolicitedAdvertisement(byte[] mac, IpAddress vip, boolean router) {
        if (vip.family() != IpFamily.IPV6) {
            throw new IllegalArgumentException("neighbor advertisements are for IPv6, not for " + vip);
        }
        int flags = FLAG_OVERRIDE | (router ? FLAG_ROUTER : 0);
        return frame(mac, vip, ALL_NODES, ADVERTISEMENT, flags, vip);
    }

    /**
     * Parses the ICMPv6 message at the buffer's position as a neighbor advertisement, without modifying the buffer.
     *
     * @return empty if it is not an advertisement, or has no MAC address
     */
    public static Optional<AddressClaim> parseAdvertisement(ByteBuffer icmp) {
        ByteBuffer in = icmp.slice();
        if (in.limit() < OPTIONS_AT || (in.get(0) & 0xFF) != ADVERTISEMENT || in.get(1) != 0) {
            return Optional.empty();
        }
        int at = OPTIONS_AT;
        while (in.limit() - at >= OPTION_UNIT) {
            int length = (in.get(at + 1) & 0xFF) * OPTION_UNIT;
            if (length == 0 || length > in.limit() - at) {
                return Optional.empty();
            }
            if (in.get(at) == TARGET_LINK_ADDRESS && length == OPTION_UNIT) {
                IpAddress target =
                        new IpAddress(IpFamily.IPV6, in.getLong(TARGET_AT), in.getLong(TARGET_AT + Long.BYTES));
                return Optional.of(new AddressClaim(target, MacAddress.read(in, at + 2)));
            }
            at += length;
        }
        return Optional.empty();
    }

    /**
     * Builds a neighbor solicitation, which asks whether another host uses the target address. It has a real source
     * address, because the response would otherwise be sent to all nodes and change their caches.
     *
     * @param mac 6 bytes
     * @param source a link-local address of this host
     * @param target the IPv6 address asked for
     */
    public static byte[] solicitation(byte[] mac, IpAddress source, IpAddress target) {
        if (source.family() != IpFamily.IPV6 || target.family() != IpFamily.IPV6) {
            throw new IllegalArgumentException("neighbor solicitations are for IPv6, not for " + target);
        }
        IpAddress group = new IpAddress(
                IpFamily.IPV6, SOLICITED_NODE.high(), SOLICITED_NODE.low() | (target.low() & LOW_24_BITS));
        return frame(mac, source, group, SOLICITATION, 0, target);
    }

    private static byte[] frame(byte[] mac, IpAddress source, IpAddress group, int type, int flags, IpAddress target) {
        long sender = MacAddress.toLong(mac);
        ByteBuffer out = ByteBuffer.allocate(LENGTH);
        MacAddress.put(out, GROUP_MAC | (group.low() & 0xFFFF_FFFFL));
        MacAddress.put(out, sender);
        out.putShort((short) ETHER_TYPE);

        out.putInt(6 << 28).putShort((short) ICMP_LENGTH);
        out.put((byte) ICMPV6).put((byte) Advertisement.HOP_LIMIT);
        source.writeTo(out);
        group.writeTo(out);

        out.put((byte) type).put((byte) 0).putShort((short) 0);
        out.putInt(flags);
        target.writeTo(out);
        out.put((byte) (type == SOLICITATION ? SOURCE_LINK_ADDRESS : TARGET_LINK_ADDRESS))
                .put((byte) 1);
        MacAddress.put(out, sender);

        long sum = InternetChecksum.sum(out, ICMP_AT, ICMP_LENGTH)
                + InternetChecksum.pseudoHeader(
                        IpFamily.IPV6, source.high(), source.low(), group.high(), group.low(), ICMPV6, ICMP_LENGTH);
        out.putShort(ICMP_AT + 2, (short) ~InternetChecksum.fold(sum));
        return out.array();
    }
}
