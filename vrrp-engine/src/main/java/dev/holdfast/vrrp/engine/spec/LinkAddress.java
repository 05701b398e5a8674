package dev.holdfast.vrrp.engine.spec;

import dev.holdfast.vrrp.net.IpAddress;

/**
 * The identity of an address. Link-local addresses differ per link; all others are the same everywhere.
 *
 * @param interfaceName of a link-local address; else empty, whatever it was made with
 */
public record LinkAddress(String interfaceName, IpAddress address) {
    /** Forgets the interface where it does not matter. */
    public LinkAddress {
        interfaceName = address.isLinkLocal() ? interfaceName : "";
    }
}
