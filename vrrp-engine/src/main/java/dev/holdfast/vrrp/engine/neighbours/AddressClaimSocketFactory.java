package dev.holdfast.vrrp.engine.neighbours;

import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.net.IpFamily;

/** Opens the sockets that listen for other hosts' claims to addresses. */
public interface AddressClaimSocketFactory {
    /** Opens one, or throws {@link SystemCallException} and leaves nothing open. */
    AddressClaimSocket claims(IpFamily family, int ifindex);
}
