package dev.holdfast.vrrp.wire;

/**
 * The trailer that authenticates an advertisement (draft-cassen-vrrp-auth-hmac, supported by keepalived since 2.4.2).
 * It follows the VRRP message of either version, in network byte order:
 * <pre>
 *    0                   1                   2                   3
 *    0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1 2 3 4 5 6 7 8 9 0 1
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   |    Scheme     |    Key Id     |           Reserved            |
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   |                 Sequence: seconds since 1970                  |
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   |  Sequence: 1/65536 seconds    |      Sequence: counter        |
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 *   |                HMAC-SHA256, its first 128 bits                |
 *   |                            (4 words)                          |
 *   +-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+-+
 * </pre>
 * The HMAC covers a 20-byte pseudo-header, the VRRP message with its checksum set to 0, and the trailer with its HMAC
 * set to 0. The pseudo-header consists of the IP version, the VRRP version, the virtual router ID, a zero byte, and the
 * source address padded to 16 bytes. It omits the destination, so that one signature serves all unicast peers.
 *
 * <p>Scheme 1 is an advertisement. Holdfast adds two schemes that other implementations reject: 253 is a challenge, and
 * 254 is a MASTER's response to it. Both carry the challenge's number in the sequence field; see {@link
 * HmacAuthentication}.
 *
 * <p>Over IPv4 the message's checksum does not cover the trailer; over IPv6 it does, because the kernel computes it.
 */
final class HmacTrailer {
    static final int LENGTH = 28;
    static final int SCHEME_HMAC_SHA256 = 1;
    static final int SCHEME_CHALLENGE = 253;
    static final int SCHEME_RESPONSE = 254;

    static final int SCHEME_OFFSET = 0;
    static final int KEY_ID_OFFSET = 1;
    static final int RESERVED_OFFSET = 2;
    static final int SEQUENCE_OFFSET = 4;
    static final int HMAC_OFFSET = 12;
    static final int HMAC_LENGTH = 16;

    static final int PSEUDO_HEADER_LENGTH = 20;

    private static final long FRACTIONS_PER_SECOND = 65_536;
    private static final long SECOND_NANOS = 1_000_000_000L;

    private HmacTrailer() {}

    /** Returns the sequence number for a point in time, with a counter of 0. The seconds wrap around in 2106. */
    static long sequence(long utcSeconds, int nanoOfSecond) {
        long fraction = nanoOfSecond * FRACTIONS_PER_SECOND / SECOND_NANOS;
        return utcSeconds << 32 | fraction << 16;
    }

    /** Returns whether a sequence number is later than another, allowing for wraparound (RFC 1982). */
    static boolean isAfter(long sequence, long other) {
        return sequence - other > 0;
    }

    /** Returns the age of a sequence number in seconds, which is negative if its time lies in the future. */
    static int ageSeconds(long sequence, long utcSeconds) {
        return (int) utcSeconds - (int) (sequence >>> 32);
    }
}
