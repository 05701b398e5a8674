package dev.holdfast.vrrp.engine.spec;

import dev.holdfast.vrrp.net.IpAddress;

/**
 * An IP address as a key for comparisons. The same link-local address on two interfaces counts as two addresses, while
 * for any other address the interface is irrelevant.
 *
 * @param interfaceName the interface of a link-local address. For other addresses, it is replaced by an empty string
 */
public record LinkAddress(String interfaceName, IpAddress address) {
    public LinkAddress {
        interfaceName = address.isLinkLocal() ? interfaceName : "";
    }
}
