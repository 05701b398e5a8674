package dev.holdfast.vrrp.wire;

import dev.holdfast.vrrp.net.IpAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the IPv4 header that precedes a VRRP message on a raw socket (RFC 791 section 3.1). An instance can
 * be reused for many packets without allocating memory, and is not thread-safe.
 * <pre>
 *    0                   1                   2                   3
 *    0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   |Version|  IHL  |Type of Service|          Total Length         |
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   |         Identification        |Flags|      Fragment Offset    |
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   |  Time to Live |    Protocol   |         Header Checksum       |
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   |                       Source Address                          |
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   |                    Destination Address                        |
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 * </pre>
 */
public final class Ipv4Header {
    /** The length without options, in bytes. */
    public static final int MIN_LENGTH = 20;

    private static final int DONT_FRAGMENT = 0x4000;

    private long source;
    private long destination;
    private int ttl;

    /**
     * Validates the header, except for its checksum, which the kernel has verified. If the header is valid, this
     * narrows the buffer's position and limit to the VRRP message, and otherwise it leaves them unchanged. The getters
     * are valid afterward, unless the result is TRUNCATED or IP_HEADER.
     *
     * @param datagram the IPv4 packet, between the buffer's position and its limit
     * @param minimumTtl the lowest TTL to accept. A value of 255 rejects routed packets (RFC 9568 section 5.1.1.3)
     * @return null if it is valid, else TRUNCATED, IP_HEADER, FRAGMENT or TTL
     */
    public @Nullable RejectReason read(ByteBuffer datagram, int minimumTtl) {
        int at = datagram.position();
        int available = datagram.remaining();
        if (available < MIN_LENGTH) {
            return RejectReason.TRUNCATED;
        }
        int first = datagram.get(at) & 0xFF;
        int headerLength = (first & 0xF) * 4;
        int totalLength = unsignedShort(datagram, at + 2);
        if (first >>> 4 != 4
                || headerLength < MIN_LENGTH
                || totalLength < headerLength
                || (datagram.get(at + 9) & 0xFF) != Advertisement.IP_PROTOCOL) {
            return RejectReason.IP_HEADER;
        }
        if (totalLength > available) {
            return RejectReason.TRUNCATED;
        }
        ttl = datagram.get(at + 8) & 0xFF;
        source = unsignedInt(datagram, at + 12);
        destination = unsignedInt(datagram, at + 16);
        // The mask covers the "more fragments" flag and the fragment offset, but not "don't fragment".
        if ((unsignedShort(datagram, at + 6) & 0x3FFF) != 0) {
            return RejectReason.FRAGMENT;
        }
        if (ttl < minimumTtl) {
            return RejectReason.TTL;
        }
        datagram.limit(at + totalLength).position(at + headerLength);
        return null;
    }

    /**
     * Writes a header for a raw socket with IP_HDRINCL; see raw(7). The header has no options and sets "do not
     * fragment", so the identification field is meaningless (RFC 6864 section 4.1). That field is set to 1, because the
     * kernel would replace a 0. The kernel also fills in the checksum.
     *
     * @param datagram the whole packet, between the buffer's position and its limit, which are not changed
     * @param trafficClass 0..255
     * @param ttl 1..255
     * @param source as in {@link IpAddress#low()}
     * @param destination as in {@link IpAddress#low()}
     */
    public static void write(ByteBuffer datagram, int trafficClass, int ttl, long source, long destination) {
        ByteBuffer header = datagram.duplicate().order(ByteOrder.BIG_ENDIAN);
        header.put((byte) (4 << 4 | MIN_LENGTH / 4))
                .put((byte) trafficClass)
                .putShort((short) datagram.remaining())
                .putShort((short) 1)
                .putShort((short) DONT_FRAGMENT)
                .put((byte) ttl)
                .put((byte) Advertisement.IP_PROTOCOL)
                .putShort((short) 0)
                .putInt((int) source)
                .putInt((int) destination);
    }

    /** Returns the source address, in the format of {@link IpAddress#low()}. */
    public long source() {
        return source;
    }

    /** Returns the destination address, in the format of {@link IpAddress#low()}. */
    public long destination() {
        return destination;
    }

    /** Returns the time to live, 0..255. */
    public int ttl() {
        return ttl;
    }

    private static int unsignedShort(ByteBuffer buffer, int offset) {
        return (buffer.get(offset) & 0xFF) << 8 | (buffer.get(offset + 1) & 0xFF);
    }

    private static long unsignedInt(ByteBuffer buffer, int offset) {
        return (long) unsignedShort(buffer, offset) << 16 | unsignedShort(buffer, offset + 2);
    }
}
