package dev.holdfast.vrrp.wire;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.net.MacAddress;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Builds and parses Ethernet frames that contain ARP for IPv4 (RFC 826). A frame has 42 bytes, which the driver pads.
 * <pre>
 *   destination MAC (6) | source MAC (6) | EtherType 0x0806 (2)
 *   hardware 1 (2) | protocol 0x0800 (2) | 6 (1) | 4 (1) | opcode (2)
 *   sender MAC (6) | sender IP (4) | target MAC (6) | target IP (4)
 * </pre>
 */
public final class ArpFrame {
    /** The length of a frame, in bytes, without padding and check sequence. */
    public static final int LENGTH = 42;

    /** Opcode of a request. */
    public static final int REQUEST = 1;

    /** Opcode of a reply. */
    public static final int REPLY = 2;

    private static final long BROADCAST = 0xFFFF_FFFF_FFFFL;
    private static final int ETHER_TYPE = 0x0806;
    /** The fixed fields: hardware type Ethernet, protocol type IPv4, and their address lengths of 6 and 4 bytes. */
    private static final long ETHERNET_IPV4 = 0x0001_0800_0604L;

    private ArpFrame() {}

    /**
     * Builds a gratuitous ARP request (an "ARP Announcement" in RFC 5227 section 3). Receivers ignore its target MAC
     * address, which is set to broadcast as in keepalived.
     *
     * @param mac 6 bytes
     * @param vip an IPv4 address
     */
    public static byte[] gratuitousRequest(byte[] mac, IpAddress vip) {
        long sender = MacAddress.toLong(mac);
        return frame(REQUEST, sender, ipv4Bits(vip), BROADCAST, ipv4Bits(vip));
    }

    /**
     * Builds a gratuitous ARP reply, for network stacks that ignore the request. Its target MAC address is the sender's
     * (RFC 5944 section 4.6), because Linux would not treat the reply as gratuitous otherwise.
     *
     * @param mac 6 bytes
     * @param vip an IPv4 address
     */
    public static byte[] gratuitousReply(byte[] mac, IpAddress vip) {
        long sender = MacAddress.toLong(mac);
        return frame(REPLY, sender, ipv4Bits(vip), sender, ipv4Bits(vip));
    }

    /**
     * Builds an ARP probe, which asks whether another host uses the address. Its sender address is 0.0.0.0, so it does
     * not change any ARP cache (RFC 5227 section 2.1.1).
     *
     * @param mac 6 bytes
     * @param vip an IPv4 address
     */
    public static byte[] probe(byte[] mac, IpAddress vip) {
        return frame(REQUEST, MacAddress.toLong(mac), 0, 0, ipv4Bits(vip));
    }

    /**
     * Builds an ordinary ARP request (RFC 826).
     *
     * @param mac 6 bytes
     * @param sender the asking host's own IPv4 address
     * @param target the IPv4 address asked for
     */
    public static byte[] request(byte[] mac, IpAddress sender, IpAddress target) {
        return frame(REQUEST, MacAddress.toLong(mac), ipv4Bits(sender), 0, ipv4Bits(target));
    }

    /**
     * The fields of an ARP frame.
     *
     * @param opcode {@link #REQUEST}, {@link #REPLY} or another 16-bit number
     * @param senderMac the sender's hardware address in the lower 48 bits
     * @param senderIp the sender's address; 0.0.0.0 in a probe
     * @param targetIp the address that a request asks for, or that a reply is sent to
     */
    public record Message(int opcode, long senderMac, IpAddress senderIp, IpAddress targetIp) {}

    /**
     * Parses the frame at the buffer's position, without modifying the buffer. Trailing padding is ignored.
     *
     * @return empty if it is not ARP for IPv4 over Ethernet
     */
    public static Optional<Message> parse(ByteBuffer frame) {
        if (frame.remaining() < LENGTH) {
            return Optional.empty();
        }
        ByteBuffer in = frame.slice();
        boolean isArp = in.getShort(12) == ETHER_TYPE && MacAddress.read(in, 14) == ETHERNET_IPV4;
        return isArp
                ? Optional.of(new Message(
                        in.getShort(20) & 0xFFFF,
                        MacAddress.read(in, 22),
                        new IpAddress(IpFamily.IPV4, 0, Integer.toUnsignedLong(in.getInt(28))),
                        new IpAddress(IpFamily.IPV4, 0, Integer.toUnsignedLong(in.getInt(38)))))
                : Optional.empty();
    }

    private static byte[] frame(int opcode, long senderMac, int senderIp, long targetMac, int targetIp) {
        ByteBuffer out = ByteBuffer.allocate(LENGTH);
        MacAddress.put(out, BROADCAST);
        MacAddress.put(out, senderMac);
        out.putShort((short) ETHER_TYPE);
        MacAddress.put(out, ETHERNET_IPV4);
        out.putShort((short) opcode);
        MacAddress.put(out, senderMac);
        out.putInt(senderIp);
        MacAddress.put(out, targetMac);
        out.putInt(targetIp);
        return out.array();
    }

    private static int ipv4Bits(IpAddress vip) {
        if (vip.family() != IpFamily.IPV4) {
            throw new IllegalArgumentException("ARP is for IPv4, not for " + vip);
        }
        return (int) vip.low();
    }
}
