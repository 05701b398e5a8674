package dev.holdfast.vrrp.wire;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates and parses advertisements in place, without allocating memory. {@link AdvertisementWriter} documents the
 * formats.
 *
 * <p>The getters describe the message of the last successful {@link #read}. Addresses and authentication data are read
 * from the caller's buffer, so they are only valid until that buffer is reused. This class is not thread-safe.
 */
public final class AdvertisementReader {
    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    private ByteBuffer message = NOTHING;
    private int start;
    private VrrpVersion version = VrrpVersion.V2;
    private IpFamily family = IpFamily.IPV4;
    private int virtualRouterId;
    private int priority;
    private long intervalNanos;
    private int addressCount;
    private int authenticationType;
    private int trailerAt;
    private boolean hasTrailer;

    /**
     * Returns the virtual router ID of an unvalidated message, so that it can be dispatched to its instance.
     *
     * @param message the VRRP message, between the buffer's position and its limit
     * @return 0..255, or -1 if the message is too short to be an advertisement
     */
    public static int peekVirtualRouterId(ByteBuffer message) {
        return message.remaining() < AdvertisementWriter.HEADER_LENGTH
                ? -1
                : message.get(message.position() + 1) & 0xFF;
    }

    /**
     * Validates a message as specified in RFC 9568 section 7.1, and makes it the current one if it is well-formed. The
     * caller must perform the checks that depend on an instance's configuration, such as authentication.
     *
     * <p>Implementations disagree about the version 3 checksum over IPv4, so it is accepted with or without the
     * pseudo-header. For unicast, the pseudo-header may also contain the multicast group, as in keepalived up to 1.3.6.
     *
     * @param message the VRRP message without the IP header, between the buffer's position and its limit. The buffer
     *     may have any byte order, and is not modified
     * @param srcHigh the {@linkplain IpAddress#high() upper half} of the source address
     * @param srcLow the lower half of the source address
     * @param dstHigh the upper half of the destination address
     * @param dstLow the lower half of the destination address
     * @param trailerAllowed whether 28 extra bytes are an HMAC trailer rather than a length error. The caller must then
     *     call {@link HmacAuthentication#verify}
     * @return null if the message is well-formed, and otherwise TRUNCATED, UNKNOWN_VRID (for the invalid ID 0),
     *     VERSION, TYPE, LENGTH, CHECKSUM or ZERO_INTERVAL
     */
    public @Nullable RejectReason read(
            ByteBuffer message,
            IpFamily family,
            long srcHigh,
            long srcLow,
            long dstHigh,
            long dstLow,
            boolean trailerAllowed) {
        int length = message.remaining();
        if (length < AdvertisementWriter.HEADER_LENGTH) {
            return RejectReason.TRUNCATED;
        }
        int at = message.position();
        int vrid = message.get(at + 1) & 0xFF;
        if (vrid == 0) {
            return RejectReason.UNKNOWN_VRID;
        }
        int first = message.get(at) & 0xFF;
        VrrpVersion messageVersion = versionOf(first >>> 4, family);
        if (messageVersion == null) {
            return RejectReason.VERSION;
        }
        if ((first & 0xF) != AdvertisementWriter.TYPE_ADVERTISEMENT) {
            return RejectReason.TYPE;
        }
        int count = message.get(at + AdvertisementWriter.COUNT_OFFSET) & 0xFF;
        int expected = AdvertisementWriter.HEADER_LENGTH
                + count * family.addressBytes()
                + AdvertisementWriter.authDataLength(messageVersion);
        boolean signed = trailerAllowed && length == expected + HmacTrailer.LENGTH;
        // RFC 9568 section 5.2.5: version 3 without an address must be ignored.
        if ((length != expected && !signed) || (messageVersion == VrrpVersion.V3 && count == 0)) {
            return RejectReason.LENGTH;
        }
        // Over IPv6 the kernel computes the checksum, so it includes the trailer.
        int checksumLength = family == IpFamily.IPV6 ? length : expected;
        if (!isChecksumValid(message, at, checksumLength, messageVersion, family, srcHigh, srcLow, dstHigh, dstLow)) {
            return RejectReason.CHECKSUM;
        }
        int lowInterval = message.get(at + AdvertisementWriter.INTERVAL_OFFSET) & 0xFF;
        int authTypeOrHighInterval = message.get(at + AdvertisementWriter.AUTH_TYPE_OFFSET) & 0xFF;
        int interval =
                messageVersion == VrrpVersion.V2 ? lowInterval : (authTypeOrHighInterval & 0xF) << 8 | lowInterval;
        if (interval == 0) {
            return RejectReason.ZERO_INTERVAL;
        }
        this.message = message;
        this.start = at;
        this.version = messageVersion;
        this.family = family;
        this.virtualRouterId = vrid;
        this.priority = message.get(at + AdvertisementWriter.PRIORITY_OFFSET) & 0xFF;
        this.intervalNanos = interval * messageVersion.intervalUnitNanos();
        this.addressCount = count;
        this.authenticationType = messageVersion == VrrpVersion.V2 ? authTypeOrHighInterval : 0;
        this.trailerAt = at + expected;
        this.hasTrailer = signed;
        return null;
    }

    private static @Nullable VrrpVersion versionOf(int number, IpFamily family) {
        return switch (number) {
            case 2 -> family == IpFamily.IPV4 ? VrrpVersion.V2 : null;
            case 3 -> VrrpVersion.V3;
            default -> null;
        };
    }

    private static boolean isChecksumValid(
            ByteBuffer message,
            int at,
            int length,
            VrrpVersion version,
            IpFamily family,
            long srcHigh,
            long srcLow,
            long dstHigh,
            long dstLow) {
        long sum = InternetChecksum.sum(message, at, length);
        boolean validWithoutPseudoHeader = InternetChecksum.fold(sum) == 0xFFFF;
        return switch (version) {
            case V2 -> validWithoutPseudoHeader;
            case V3 ->
                (family == IpFamily.IPV4 && validWithoutPseudoHeader)
                        || isValidWithPseudoHeader(sum, family, srcHigh, srcLow, dstHigh, dstLow, length)
                        || (family == IpFamily.IPV4
                                && dstLow >>> 28 != 0xE
                                && isValidWithPseudoHeader(
                                        sum,
                                        family,
                                        srcHigh,
                                        srcLow,
                                        Advertisement.GROUP_IPV4.high(),
                                        Advertisement.GROUP_IPV4.low(),
                                        length));
        };
    }

    private static boolean isValidWithPseudoHeader(
            long sum, IpFamily family, long srcHigh, long srcLow, long dstHigh, long dstLow, int length) {
        return InternetChecksum.fold(sum
                        + InternetChecksum.pseudoHeader(
                                family, srcHigh, srcLow, dstHigh, dstLow, Advertisement.IP_PROTOCOL, length))
                == 0xFFFF;
    }

    public VrrpVersion version() {
        return version;
    }

    /** Returns the virtual router ID, 1..255. */
    public int virtualRouterId() {
        return virtualRouterId;
    }

    /** Returns the priority, 0..255, where 0 means that the MASTER resigns. */
    public int priority() {
        return priority;
    }

    /** Returns the sender's advertisement interval, which is never 0. */
    public long intervalNanos() {
        return intervalNanos;
    }

    /** Returns the number of advertised addresses, 0..255. */
    public int addressCount() {
        return addressCount;
    }

    /** Returns the authentication type: 1 for a password, and 0 for none or in version 3. Other types are obsolete. */
    public int authenticationType() {
        return authenticationType;
    }

    /** Returns whether an HMAC trailer follows the message. */
    public boolean hasTrailer() {
        return hasTrailer;
    }

    /** Returns the buffer that contains the current message. */
    ByteBuffer message() {
        return message;
    }

    /** Returns the offset of the message in its buffer. */
    int start() {
        return start;
    }

    /** Returns the offset of the end of the message, which is where a trailer would begin. */
    int trailerAt() {
        return trailerAt;
    }

    /** Returns the advertised address at an index, which must be less than {@link #addressCount()}. */
    public IpAddress address(int index) {
        return new IpAddress(family, addressHigh(index), addressLow(index));
    }

    /** Returns whether the message lists the address. */
    public boolean hasAddress(IpAddress address) {
        if (address.family() != family) {
            return false;
        }
        for (int i = 0; i < addressCount; i++) {
            if (addressLow(i) == address.low() && addressHigh(i) == address.high()) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the message lists exactly these addresses, in any order. */
    public boolean hasExactly(List<IpAddress> addresses) {
        if (addresses.size() != addressCount) {
            return false;
        }
        for (int i = 0; i < addressCount; i++) {
            if (!hasAddress(addresses.get(i))) {
                return false;
            }
        }
        return true;
    }

    /**
     * Returns whether the message comes from an unrelated virtual router that uses the same ID. Deferring to such a
     * router would leave our VIPs without a MASTER. One shared address is enough to count as the same virtual router,
     * because address lists are changed one host at a time, and some routers truncate them. An empty list matches any
     * other.
     */
    public boolean isForeignRouter(List<IpAddress> addresses) {
        for (int i = 0; i < addresses.size(); i++) {
            if (hasAddress(addresses.get(i))) {
                return false;
            }
        }
        return addressCount > 0 && !addresses.isEmpty();
    }

    /**
     * Checks the authentication of a version 2 message (RFC 2338 section 7.1). Version 3 has no authentication, so it
     * always passes.
     *
     * @return null if the authentication matches, and otherwise AUTH_TYPE or AUTH_DATA
     */
    public @Nullable RejectReason authenticate(Authentication expected) {
        if (version == VrrpVersion.V3) {
            return null;
        }
        if (authenticationType != expected.type()) {
            return RejectReason.AUTH_TYPE;
        }
        int dataAt = start + AdvertisementWriter.HEADER_LENGTH + addressCount * family.addressBytes();
        return switch (expected) {
            case Authentication.None _ -> null;
            case Authentication.Pass pass -> pass.matches(message, dataAt) ? null : RejectReason.AUTH_DATA;
        };
    }

    /** Copies the message into a record, for logs and tests. An obsolete authentication type becomes "none". */
    public Advertisement toAdvertisement() {
        List<IpAddress> addresses = new ArrayList<>(addressCount);
        for (int i = 0; i < addressCount; i++) {
            addresses.add(address(i));
        }
        int dataAt = start + AdvertisementWriter.HEADER_LENGTH + addressCount * family.addressBytes();
        Authentication authentication = authenticationType == Authentication.Pass.TYPE
                ? Authentication.Pass.read(message, dataAt)
                : new Authentication.None();
        return new Advertisement(version, virtualRouterId, priority, intervalNanos, addresses, authentication);
    }

    private long addressHigh(int index) {
        return family == IpFamily.IPV4 ? 0 : bigEndian(addressAt(index), 8);
    }

    private long addressLow(int index) {
        return family == IpFamily.IPV4 ? bigEndian(addressAt(index), 4) : bigEndian(addressAt(index) + 8, 8);
    }

    private int addressAt(int index) {
        if (index < 0 || index >= addressCount) {
            throw new IndexOutOfBoundsException("address " + index + " of " + addressCount);
        }
        return start + AdvertisementWriter.HEADER_LENGTH + index * family.addressBytes();
    }

    private long bigEndian(int offset, int bytes) {
        long value = 0;
        for (int i = offset; i < offset + bytes; i++) {
            value = value << 8 | (message.get(i) & 0xFF);
        }
        return value;
    }
}
