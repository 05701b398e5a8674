/**
 * The wire formats: VRRP advertisements of version 2 (RFC 3768, with the authentication of RFC 2338) and version 3 (RFC
 * 9568), their HMAC trailers, and the frames of ARP and IPv6 neighbor discovery.
 */
@NullMarked
package dev.holdfast.vrrp.wire;

import org.jspecify.annotations.NullMarked;
