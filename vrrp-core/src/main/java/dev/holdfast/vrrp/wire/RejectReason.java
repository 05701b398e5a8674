package dev.holdfast.vrrp.wire;

import java.util.Locale;

/**
 * The reason why a VRRP packet was rejected (RFC 9568 section 7.1, RFC 3768 section 7.1). Tests, log messages and
 * metrics all use its {@link #label}.
 */
public enum RejectReason {
    /** The packet is shorter than its headers specify, or too short to be an advertisement. */
    TRUNCATED,
    /** The IPv4 header is invalid, or its protocol is not 112. */
    IP_HEADER,
    /** The packet is an IP fragment. A valid advertisement always fits in one packet. */
    FRAGMENT,
    /** The TTL or hop limit is not 255, so the packet crossed a router, or is outside a unicast peer's range. */
    TTL,
    /** The virtual router ID is 0, or no instance on this interface uses it. */
    UNKNOWN_VRID,
    /** The VRRP version is neither 2 nor 3, or differs from the instance's version. */
    VERSION,
    /** The VRRP packet type is not 1 (ADVERTISEMENT). */
    TYPE,
    /** The length does not match the number of addresses, or a version 3 advertisement has no address. */
    LENGTH,
    /** The checksum is wrong. */
    CHECKSUM,
    /** The authentication type differs from the configured one (version 2 only). */
    AUTH_TYPE,
    /** The password differs from the configured one (version 2 only). */
    AUTH_DATA,
    /** The instance requires signed advertisements, but the packet has no HMAC trailer. */
    HMAC_MISSING,
    /** The HMAC trailer uses an unknown scheme, or its reserved bytes are not 0. */
    HMAC_MALFORMED,
    /** The HMAC is valid, but its timestamp is too far from local time: the packet is old, or the clocks differ. */
    HMAC_STALE,
    /** The HMAC trailer refers to a key ID that is not configured. */
    HMAC_UNKNOWN_KEY,
    /** The HMAC is wrong: the sender has a different key with the same ID, or the packet was altered or forged. */
    HMAC_BAD,
    /** The HMAC is valid, but the packet is not newer than the sender's previous one, which indicates a replay. */
    HMAC_REPLAY,
    /** The advertisement interval differs from the configured one (version 2 only). */
    ADVERTISEMENT_INTERVAL,
    /** The advertisement interval is zero, which is never valid. */
    ZERO_INTERVAL,
    /** The sender is not one of the configured unicast peers. */
    UNKNOWN_PEER,
    /** The packet was sent to another multicast group than the instance's or, in strict mode, not by multicast. */
    DESTINATION,
    /** The advertised VIPs differ from the configured ones (strict mode only). */
    ADDRESS_LIST,
    /** None of the advertised VIPs is configured here, so the sender is an unrelated router with the same ID. */
    FOREIGN_ROUTER,
    /** The source address belongs to this host: the packet was looped back, or another device uses that address. */
    OWN_ADDRESS;

    private final String label = name().toLowerCase(Locale.ROOT);

    /** Returns the name used in metrics, the status and the log, for example {@code auth_data}. */
    public String label() {
        return label;
    }
}
