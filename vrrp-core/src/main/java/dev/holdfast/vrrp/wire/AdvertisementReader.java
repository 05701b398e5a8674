package dev.holdfast.vrrp.wire;

import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Checks and reads one advertisement after another in place, without allocating. The formats are described in {@link
 * AdvertisementWriter}.
 *
 * <p>The getters describe the last {@link #read} that returned null. Addresses and authentication are looked up in the
 * buffer itself, so they are valid only until the buffer is filled again. Not thread-safe.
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
     * The virtual router id of a message that is not checked yet, to find the instance whose counters a refusal belongs to.
     *
     * @param message position to limit: the VRRP message
     * @return 0..255, or -1 if the message is too short to be an advertisement
     */
    public static int peekVirtualRouterId(ByteBuffer message) {
        return message.remaining() < AdvertisementWriter.HEADER_LENGTH
                ? -1
                : message.get(message.position() + 1) & 0xFF;
    }

    /**
     * Checks one message (RFC 9568 section 7.1), and keeps it if it is well-formed. Over IPv4 a version 3 checksum is
     * accepted with and without the pseudo-header, because stacks differ, and also with the multicast group in place of
     * a unicast destination, as keepalived sent it up to 1.3.6. What depends on an instance's configuration
     * (authentication, interval, addresses, peers) is checked afterwards.
     *
     * @param message position to limit: the VRRP message without the IP header; any kind of buffer, any byte order;
     *     neither its position nor its contents change
     * @param family the family of the IP packet
     * @param srcHigh the packet's source, as in {@link IpAddress#high()}
     * @param srcLow as in {@link IpAddress#low()}
     * @param dstHigh the packet's destination, likewise
     * @param dstLow likewise
     * @param trailerAllowed whether 28 extra bytes count as an HMAC trailer instead of a wrong length. The caller must check it with
     *     {@link HmacAuthentication#verify}
     * @return null if well-formed, else TRUNCATED, UNKNOWN_VRID (0, which no router can have), VERSION, TYPE, LENGTH,
     *     CHECKSUM or ZERO_INTERVAL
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

    /** The protocol version. */
    public VrrpVersion version() {
        return version;
    }

    /** 1..255. */
    public int virtualRouterId() {
        return virtualRouterId;
    }

    /** 0..255; 0 says that the MASTER resigns. */
    public int priority() {
        return priority;
    }

    /** The advertisement interval it carries, never 0: whole seconds in version 2, whole centiseconds in version 3. */
    public long intervalNanos() {
        return intervalNanos;
    }

    /** How many addresses it carries, 0..255. */
    public int addressCount() {
        return addressCount;
    }

    /** The authentication type in the message: 0 none, 1 PASS, others are obsolete; 0 in version 3. */
    public int authenticationType() {
        return authenticationType;
    }

    /** Whether an HMAC trailer follows the message. */
    public boolean hasTrailer() {
        return hasTrailer;
    }

    /** The buffer that was read last. */
    ByteBuffer message() {
        return message;
    }

    /** Where the message starts in it. */
    int start() {
        return start;
    }

    /** Where the message ends in it, and the trailer starts if there is one. */
    int trailerAt() {
        return trailerAt;
    }

    /**
     * One of the addresses, as an object.
     *
     * @param index 0 up to below {@link #addressCount()}
     */
    public IpAddress address(int index) {
        return new IpAddress(family, addressHigh(index), addressLow(index));
    }

    /** Whether it carries this address. */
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

    /** Whether it carries these addresses and no others, in any order. */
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
     * Whether it comes from a different virtual router with the same id. Obeying it would leave our addresses without a
     * holder. False if the lists share one address, because they are changed host by host and some routers truncate
     * them. Also false if either list is empty.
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
     * Whether a version 2 message has the expected authentication (RFC 2338 section 7.1). Version 3 has no
     * authentication, so it always passes.
     *
     * @return null if it does, else AUTH_TYPE or AUTH_DATA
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

    /** The message as a value, for logs and tests; an obsolete authentication type counts as none. */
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
