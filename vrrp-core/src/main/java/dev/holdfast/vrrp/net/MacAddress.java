package dev.holdfast.vrrp.net;

import java.nio.ByteBuffer;
import java.util.HexFormat;

/** Converts MAC addresses, which are represented by the lower 48 bits of a {@code long}. */
public final class MacAddress {
    /** The length of a MAC address, in bytes. */
    public static final int LENGTH = 6;

    private static final HexFormat COLONS = HexFormat.ofDelimiter(":");

    private MacAddress() {}

    /** Converts 6 bytes, and throws {@link IllegalArgumentException} for any other length. */
    public static long toLong(byte[] mac) {
        if (mac.length != LENGTH) {
            throw new IllegalArgumentException("a MAC address has 6 bytes, not " + mac.length);
        }
        long value = 0;
        for (byte b : mac) {
            value = value << 8 | (b & 0xFF);
        }
        return value;
    }

    /** Writes 6 bytes to a big-endian buffer. */
    public static void put(ByteBuffer out, long mac) {
        out.putShort((short) (mac >>> 32)).putInt((int) mac);
    }

    /** Reads 6 bytes from a big-endian buffer. */
    public static long read(ByteBuffer in, int offset) {
        return (in.getShort(offset) & 0xFFFFL) << 32 | (in.getInt(offset + 2) & 0xFFFF_FFFFL);
    }

    /** Returns the address as 6 bytes in network byte order. */
    public static byte[] toBytes(long mac) {
        ByteBuffer bytes = ByteBuffer.allocate(LENGTH);
        put(bytes, mac);
        return bytes.array();
    }

    /** Formats the address in lowercase, for example {@code 02:00:0a:4d:00:0d}. */
    public static String toText(long mac) {
        return COLONS.formatHex(toBytes(mac));
    }
}
